// The operations whose data nodes send as reports (protocol/reports.h). Only nodes that have registered for them are asked.
#include <fmt/format.h>

#include <algorithm>

#include "admin/health/quorum_view.h"
#include "admin/health/verdict.h"
#include "console/api/broker_reports.h"
#include "console/api/group_reader.h"
#include "console/api/handlers.h"
#include "console/api/input.h"
#include "console/api/warnings.h"
#include "metadata/cluster_image.h"
#include "metadata/peers.h"
#include "metadata/topic_names.h"
#include "operations/admin/controller_reports.h"
#include "operations/admin/coordinator_lists.h"
#include "operations/operate/quorum.h"
#include "protocol/reports.h"

namespace moldau::console {
namespace {

constexpr Duration kControllerReportTimeout = std::chrono::seconds(3);
constexpr Duration kHealthReportTimeout = std::chrono::seconds(5);  // a broker's survey takes at most 4 s

// ---- a broker's reports

Result<json::Object> request_health(const Call& call) {
  const Instant start = call.cluster.wire().now();
  TRY_ASSIGN(const std::vector<BrokerId> brokers, report_brokers(call));
  Result<json::Object> verdict = lacks_report("Every running broker", "the cluster's health");
  for (const BrokerId broker : brokers) {
    if (!runs_moldau(call.image, broker)) continue;
    verdict = request_broker_report(call, broker, ReportKind::kHealth, kHealthReportTimeout);
    if (verdict || verdict.error().code != ErrorCode::kBrokerNotAvailable) break;
    if (call.cluster.wire().now() - start >= call.cluster.short_timeout()) break;
  }
  return verdict;
}

// ---- the active controller's reports

// A node with both roles has one release, so its broker's registration serves where controllers do not register.
Status check_controller_reports(const ClusterImage& image, BrokerId id, std::string_view subject) {
  const ControllerRegistration* controller = image.controllers().find(id);
  const BrokerRegistration* broker = image.broker(id);
  if (controller || broker) {
    if (runs_moldau(controller ? controller->features : broker->features)) return {};
    return lacks_report(fmt::format("The active controller, node {},", id.value), subject);
  }
  if (image.empty() || image.metadata_version().controller_registration)
    return fail(ErrorCode::kNotController);  // its registration is on the way
  return fail(
      ErrorCode::kUnsupportedVersion,
      fmt::format(
          "It is unknown whether the active controller, node {}, reports {}. Controllers announce that from "
          "metadata.version 3.7 on, but the cluster is at {}.",
          id.value, subject, image.metadata_version().name));
}

// NOT_CONTROLLER: try again. BROKER_NOT_AVAILABLE: try again at another broker.
Result<client::Reply<protocol::DescribeQuorumResponse>> request_from_controller(
    const Call& call, BrokerId broker, const protocol::DescribeQuorumRequest& request, Instant deadline) {
  const Duration left = deadline - call.cluster.wire().now();
  if (left <= Duration::zero()) return fail(ErrorCode::kNotController);
  auto reply = call.cluster.ask_broker(broker, request, std::min(left, call.cluster.short_timeout()));
  if (!reply) return fail(ErrorCode::kBrokerNotAvailable);
  const auto code = static_cast<ErrorCode>((*reply)->error_code);
  switch (code) {
    case ErrorCode::kNone: return reply;
    case ErrorCode::kClusterAuthorizationFailed: return report_denied();
    case ErrorCode::kUnknownTopicOrPartition:
      return fail(code, "The partition does not exist and was not deleted recently.");
    case ErrorCode::kThrottlingQuotaExceeded:
      return fail(code, "Too many requests wait for the controller's reports.");
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kNotController:
    case ErrorCode::kBrokerNotAvailable:
    case ErrorCode::kRequestTimedOut: return fail(ErrorCode::kNotController);
    default: return fail(code, fmt::format("The active controller responded with {}.", error_name(code)));
  }
}

// The first request finds the active controller. If another one takes over before the second and has no reports, it skips the
// tagged fields, and the next attempt finds out why.
Result<json::Object> try_controller_report(const Call& call, BrokerId broker,
                                           protocol::DescribeQuorumRequest request, std::string_view subject,
                                           Instant deadline) {
  request.topics = client::quorum_request().topics;
  TRY_ASSIGN(const auto plain, request_from_controller(call, broker, client::quorum_request(), deadline));
  const auto quorum = health::read_quorum(plain.message);
  if (!quorum) return fail(ErrorCode::kNotController);
  TRY(check_controller_reports(call.image, BrokerId(quorum->leader), subject));
  TRY_ASSIGN(const auto reply, request_from_controller(call, broker, request, deadline));
  if (reply->report.empty()) return fail(ErrorCode::kNotController);
  return parse_report(reply->report);
}

Result<json::Object> request_controller_report(const Call& call,
                                               const protocol::DescribeQuorumRequest& request,
                                               std::string_view subject) {
  TRY_ASSIGN(std::vector<BrokerId> brokers, report_brokers(call));
  // Any broker forwards the request without reading it, so the others serve if none has reports.
  std::ranges::stable_partition(brokers, [&](BrokerId id) { return runs_moldau(call.image, id); });
  const Instant deadline = call.cluster.wire().now() + kControllerReportTimeout;
  client::Retry retry(call.cluster, kControllerReportTimeout);
  for (size_t next = 0;;) {
    auto report = try_controller_report(call, brokers[next], request, subject, deadline);
    if (report) return report;
    if (report.error().code == ErrorCode::kBrokerNotAvailable)
      next = (next + 1) % brokers.size();
    else if (report.error().code != ErrorCode::kNotController)
      return report;
    if (!retry.again(ErrorCode::kNotController))
      return fail(ErrorCode::kNotController,
                  "No active controller responded. Check that a majority of the controllers is running and "
                  "can be reached.");
  }
}

// ---- rebalances

Result<json::Object> try_rebalance_report(const Call& call, const std::string& group) {
  TRY_ASSIGN(const BrokerId coordinator, find_group_coordinator(call, group));
  if (!runs_moldau(call.image, coordinator))
    return lacks_report(fmt::format("The group's coordinator, broker {},", coordinator.value), "rebalances");
  const auto reply = client::describe_rebalances(call.cluster, coordinator, group);
  if (!reply || (*reply)->groups.empty())
    return fail(ErrorCode::kBrokerNotAvailable,
                fmt::format("The group's coordinator, broker {}, did not respond.", coordinator.value));
  const auto& described = (*reply)->groups.front();
  if (described.error_code != 0) return group_failure(group, static_cast<ErrorCode>(described.error_code));
  json::Array rebalances;
  for (const auto& rebalance : described.rebalances)
    rebalances.push_back(
        json::Object{{"at_ms", rebalance.at_ms}, {"epoch", rebalance.epoch}, {"reason", rebalance.reason}});
  return json::Object{{"rebalances", std::move(rebalances)}};
}

}  // namespace

Result<json::Object> get_health(const Call& call) {
  auto report = request_health(call);
  if (report || (report.error().code != ErrorCode::kBrokerNotAvailable &&
                 report.error().code != ErrorCode::kRequestTimedOut))
    return report;
  // A cluster whose brokers do not respond is not healthy.
  json::Array reasons;
  for (const auto& [kind, message] : health::verdict_without_state(report.error()).reasons)
    reasons.push_back(json::Object{{"reason", kind}, {"message", message}});
  return json::Object{{"healthy", false},
                      {"controller", nullptr},
                      {"voters", nullptr},
                      {"brokers", nullptr},
                      {"partitions", nullptr},
                      {"reasons", std::move(reasons)},
                      {"affected_partitions", json::Array()}};
}

Result<json::Object> get_traffic(const Call& call) {
  Warnings warnings;
  json::Array counters;
  TRY(for_each_broker_report(call, {ReportKind::kTraffic, "traffic"}, warnings,
                             [&](json::Object report) { counters.push_back(std::move(report)); }));
  return json::Object{{"brokers", std::move(counters)}, {"warnings", warnings.to_json()}};
}

Result<json::Object> get_controller(const Call& call) {
  return request_controller_report(call, client::controller_status_request(), "its status");
}

Result<json::Object> get_partition_history(const Call& call) {
  TRY_ASSIGN(const std::string topic, text_parameter(call, "topic"));
  TRY_ASSIGN(const int64_t partition, integer_parameter(call, "partition", {}));
  return request_controller_report(call,
                                   client::partition_history_request(topic, static_cast<int32_t>(partition)),
                                   "the history of partitions");
}

Result<json::Object> get_rebalances(const Call& call) {
  TRY_ASSIGN(const std::string group, text_parameter(call, "id"));
  for (client::Retry retry(call.cluster, call.cluster.short_timeout());;) {
    auto report = try_rebalance_report(call, group);
    if (report || !retry.again(report.error().code)) return report;
  }
}

}  // namespace moldau::console
