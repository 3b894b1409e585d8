#include <fmt/format.h>

#include "base/cluster_metadata.h"
#include "console/api/broker_reports.h"
#include "console/api/brokers/handlers.h"
#include "console/api/topic_lookup.h"
#include "metadata/peers.h"
#include "operations/admin/text_reports.h"
#include "protocol/messages/describe_log_dirs.h"

namespace moldau::console {
namespace {

json::Object disk_to_json(const protocol::DescribeLogDirsResponse::DescribeLogDirsResult& dir) {
  int64_t replicas = 0, log_bytes = 0;
  for (const auto& topic : dir.topics) {
    for (const auto& partition : topic.partitions) {
      if (!partition.is_future_key && topic.name != kClusterMetadataTopic) ++replicas;
      log_bytes += partition.partition_size;
    }
  }
  const bool online = dir.error_code == 0;
  const auto if_known = [online](int64_t value) {
    return online && value >= 0 ? json::Value(value) : json::Value();
  };
  return {{"path", dir.log_dir},
          {"online", online},
          {"cordoned", dir.is_cordoned},
          {"replicas", if_known(replicas)},
          {"log_bytes", if_known(log_bytes)},
          {"total_bytes", if_known(dir.total_bytes)},
          {"free_bytes", if_known(dir.usable_bytes)}};
}

}  // namespace

Result<json::Object> get_broker(const Call& call) {
  return broker_of_call(call);
}

Result<json::Object> get_broker_version(const Call& call) {
  TRY_ASSIGN(const BrokerId broker, unfenced_broker_of_call(call));
  const auto version =
      client::request_broker_text(call.cluster, broker, ReportKind::kVersion, call.cluster.short_timeout());
  return json::Object{{"version", version ? json::Value(*version) : json::Value()}};
}

Result<json::Object> list_disks(const Call& call) {
  TRY_ASSIGN(const BrokerId broker, unfenced_broker_of_call(call));
  const auto reply = call.cluster.ask_broker(broker, protocol::DescribeLogDirsRequest{.topics = std::nullopt},
                                             call.cluster.short_timeout());
  if (!reply)
    return fail(ErrorCode::kBrokerNotAvailable, fmt::format("Broker {} did not respond.", broker.value));
  const int16_t error = reply->message.error_code;
  if (ErrorCode{error} == ErrorCode::kClusterAuthorizationFailed) return report_denied();
  if (error != 0) return std::unexpected(client::answer_error("Could not list the disks", error));
  json::Array disks;
  for (const auto& dir : reply->message.results) disks.push_back(disk_to_json(dir));
  return json::Object{{"disks", std::move(disks)}};
}

Result<json::Object> list_clients(const Call& call) {
  TRY_ASSIGN(const BrokerId broker, unfenced_broker_of_call(call));
  if (!runs_moldau(call.image, broker))
    return lacks_report(fmt::format("Broker {}", broker.value), "its clients");
  return read_broker_report(broker,
                            call.cluster.ask_broker(broker, broker_report_request(ReportKind::kClients),
                                                    call.cluster.short_timeout()));
}

}  // namespace moldau::console
