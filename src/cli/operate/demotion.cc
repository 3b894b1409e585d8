#include "cli/operate/demotion.h"

#include <fmt/format.h>

#include "config/cluster_keys.h"
#include "operations/admin/configs.h"
#include "operations/operate/survey.h"

namespace moldau::cli {
namespace {

Status alter_demoted(Session& session, config::Operation operation, int32_t broker) {
  return client::alter_config(session.cluster, {client::ConfigKind::kBroker, ""},
                              "the cluster's configuration", kDemotedBrokers, operation,
                              std::to_string(broker));
}

Result<std::vector<std::string>> partitions_led_by(Session& session, int32_t broker) {
  TRY_ASSIGN(const health::ClusterState state, client::survey_cluster(session.cluster));
  if (!state.brokers.contains(broker))
    return fail(
        ErrorCode::kBrokerIdNotRegistered,
        fmt::format("broker {} is not registered. Check the id with `moldau cluster describe`", broker));
  std::vector<std::string> led;
  for (const health::SurveyedPartition& partition : state.partitions)
    if (partition.leader == broker) led.push_back(fmt::format("{}-{}", partition.topic, partition.index));
  return led;
}

}  // namespace

Status demote_broker(Session& session, int32_t broker) {
  TRY_ASSIGN(auto led, partitions_led_by(session, broker));
  TRY(alter_demoted(session, config::Operation::kAppend, broker));
  client::Retry retry(session.cluster);
  while (!led.empty() && retry.again(ErrorCode::kLeaderNotAvailable, "the leaderships to move")) {
    TRY_ASSIGN(led, partitions_led_by(session, broker));
  }
  if (!led.empty())
    return fail(ErrorCode::kEligibleLeadersNotAvailable,
                fmt::format("broker {} is demoted, but still leads {} partition(s), such as {}. Each moves "
                            "once it has a healthy in-sync "
                            "replica that is not demoted. Controllers of Apache Kafka, and of Moldau before "
                            "0.4, ignore a demotion",
                            broker, led.size(), led.front()));
  session.conclude(
      fmt::format("Demoted broker {0}, which leads no partition until `moldau broker promote {0}`.", broker),
      Description{{{"broker", broker}, {"result", "demoted"}}, {}});
  return {};
}

Status promote_broker(Session& session, int32_t broker) {
  TRY(alter_demoted(session, config::Operation::kSubtract, broker));
  session.warn(
      "leaderships return with the next preferred election. `moldau elect preferred --all` starts one");
  session.conclude(fmt::format("Broker {} may lead again.", broker),
                   Description{{{"broker", broker}, {"result", "promoted"}}, {}});
  return {};
}

}  // namespace moldau::cli
