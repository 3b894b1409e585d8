#include <fmt/format.h>

#include "console/api/broker_reports.h"
#include "console/api/brokers/handlers.h"
#include "console/api/topic_lookup.h"
#include "metadata/peers.h"
#include "operations/admin/disk_space.h"
#include "operations/admin/text_reports.h"

namespace moldau::console {
namespace {

json::Object disk_to_json(const client::LogDirSpace& dir) {
  const auto if_known = [&dir](std::optional<int64_t> value) {
    return json::or_null(dir.online ? value : std::nullopt);
  };
  return {{"path", dir.path},
          {"online", dir.online},
          {"cordoned", dir.cordoned},
          {"replicas", if_known(dir.replicas)},
          {"log_bytes", if_known(dir.log_bytes)},
          {"total_bytes", if_known(dir.total_bytes)},
          {"free_bytes", if_known(dir.free_bytes)}};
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
  const auto dirs = client::describe_disks(call.cluster, broker, call.cluster.short_timeout());
  if (!dirs)
    return dirs.error().code == ErrorCode::kClusterAuthorizationFailed ? report_denied()
                                                                       : std::unexpected(dirs.error());
  json::Array disks;
  for (const client::LogDirSpace& dir : *dirs) disks.push_back(disk_to_json(dir));
  return json::Object{{"disks", std::move(disks)}};
}

Result<json::Object> list_clients(const Call& call) {
  TRY_ASSIGN(const BrokerId broker, unfenced_broker_of_call(call));
  if (!runs_moldau(call.image, broker))
    return lacks_report(fmt::format("Broker {}", broker.value), "its clients");
  return request_broker_report(call, broker, ReportKind::kClients, call.cluster.short_timeout());
}

}  // namespace moldau::console
