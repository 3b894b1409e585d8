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
  return json::Object{{"points", points.to_json()}, {"warnings", warnings.to_json()}};
}

Result<json::Object> get_lag_history(const Call& call) {
  TRY_ASSIGN(const std::string group, text_parameter(call, "id"));
  TRY_ASSIGN(const BrokerId coordinator, find_group_coordinator(call, group));
  if (!runs_moldau(call.image, coordinator))
    return lacks_report(fmt::format("The group's coordinator, broker {},", coordinator.value), "past lag");
  protocol::DescribeClusterRequest request = broker_report_request(ReportKind::kLagHistory);
  request.report_group = group;
  return read_broker_report(coordinator,
                            call.cluster.ask_broker(coordinator, request, call.cluster.short_timeout()));
}

}  // namespace moldau::console
