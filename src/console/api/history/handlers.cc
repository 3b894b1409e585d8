#include "console/api/history/handlers.h"

#include <fmt/format.h>

#include "console/api/broker_reports.h"
#include "console/api/group_reader.h"
#include "console/api/history/traffic_points.h"
#include "console/api/input.h"
#include "metadata/peers.h"

namespace moldau::console {

Result<json::Object> get_traffic_history(const Call& call) {
  Warnings warnings;
  TrafficPoints points;
  TRY(for_each_broker_report(
      call, {ReportKind::kTrafficHistory, "past traffic"}, warnings,
      [&](json::Object report) { points.add_broker(json::Value(std::move(report))); }));
  size_t brokers = 0;
  call.image.brokers().for_each(
      [&](BrokerId id, const auto& /*broker*/) { brokers += runs_moldau(call.image, id) ? 1 : 0; });
  return json::Object{{"points", points.to_json(brokers)}, {"warnings", warnings.to_json()}};
}

Result<json::Object> get_lag_history(const Call& call) {
  TRY_ASSIGN(const std::string group, text_parameter(call, "id"));
  TRY_ASSIGN(const BrokerId coordinator, find_group_coordinator(call, group));
  if (!runs_moldau(call.image, coordinator))
    return lacks_report(fmt::format("The group's coordinator, broker {},", coordinator.value), "past lag");
  return request_broker_report(call, coordinator, ReportKind::kLagHistory, call.cluster.short_timeout(),
                               group);
}

}  // namespace moldau::console
