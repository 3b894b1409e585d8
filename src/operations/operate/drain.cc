#include "operations/operate/drain.h"

#include <fmt/format.h>

#include "operations/admin/disk_space.h"
#include "operations/admin/throttles.h"
#include "operations/operate/survey.h"
#include "protocol/messages/unregister_broker.h"

namespace moldau::client {

Result<DrainStep> find_drain_step(Cluster& cluster, int32_t broker) {
  const auto is_slow = [](const auto& entry) {
    return entry.second.condition != health::BrokerCondition::kUp &&
           entry.second.condition != health::BrokerCondition::kFenced;
  };
  for (Retry retry(cluster);;) {
    TRY_ASSIGN(const health::ClusterState state, survey_cluster(cluster));
    Result<DrainStep> step = next_drain_step(state, broker, cordoned_brokers(cluster));
    if (step || std::ranges::none_of(state.brokers, is_slow) ||
        !retry.again(ErrorCode::kRequestTimedOut, "all brokers to respond"))
      return step;
  }
}

Result<std::vector<Move>> start_drain_moves(Cluster& cluster, const std::vector<Move>& moves,
                                            int64_t throttle) {
  const std::vector<ReassignmentWish> targets = wishes_of(moves);
  if (throttle != 0) TRY(set_throttles(cluster, targets, throttle));
  TRY_ASSIGN(const auto results, alter_reassignments(cluster, targets, false));
  std::vector<Move> started;
  for (size_t i = 0; i < moves.size(); ++i) {
    const ErrorCode error = results[i].error;
    if (error == ErrorCode::kNone)
      started.push_back(moves[i]);
    else if (error != ErrorCode::kUnknownTopicOrPartition && error != ErrorCode::kInvalidReplicationFactor &&
             !results[i].message.contains("cordoned"))
      return fail(ErrorCode::kInvalidReplicaAssignment,
                  results[i].message + " (moves that have started go on)");
  }
  return started;
}

Status unregister_drained(Cluster& cluster, int32_t broker, bool is_voter, const Warn& warn) {
  delete_dynamic_configuration(cluster, broker, is_voter, warn);
  TRY_ASSIGN(const auto reply, cluster.ask(protocol::UnregisterBrokerRequest{.broker_id = broker}));
  const auto error = static_cast<ErrorCode>(reply->error_code);
  if (error != ErrorCode::kNone && error != ErrorCode::kBrokerIdNotRegistered)
    return std::unexpected(
        answer_error(fmt::format("broker {}", broker), reply->error_code, reply->error_message));
  forget_broker(cluster, broker, warn);
  return {};
}

}  // namespace moldau::client
