#include "api/cluster/describe_cluster.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/access.h"
#include "api/cluster/reports.h"
#include "api/cluster/storage_request.h"
#include "api/services.h"
#include "base/json/json.h"
#include "protocol/messages/describe_cluster.h"
#include "security/authorizer/configuration.h"

namespace moldau::api {
namespace {

using protocol::DescribeClusterRequest;
using protocol::DescribeClusterResponse;

constexpr Duration kLookAgain = std::chrono::milliseconds(50);
constexpr Duration kWaitAtMost = std::chrono::seconds(10);  // a client asks again, elsewhere perhaps

enum class EndpointType : int8_t { kBroker = 1, kController = 2 };

std::string_view name_of(EndpointType type) {
  return type == EndpointType::kBroker ? "BROKER" : "CONTROLLER";
}

// Version 0 knows neither the field nor its errors.
Status check(const DescribeClusterRequest& request, int16_t version, EndpointType here) {
  if (request.endpoint_type == static_cast<int8_t>(here)) return {};
  const auto asked = static_cast<EndpointType>(request.endpoint_type);
  if (asked != EndpointType::kBroker && asked != EndpointType::kController) {
    return fail(version == 0 ? ErrorCode::kInvalidRequest : ErrorCode::kUnsupportedEndpointType,
                fmt::format("Unsupported endpoint type {}", request.endpoint_type));
  }
  return fail(version == 0 ? ErrorCode::kInvalidRequest : ErrorCode::kMismatchedEndpointType,
              fmt::format("This endpoint is of type {}, but the request is for type {}", name_of(here),
                          name_of(asked)));
}

void add_node(DescribeClusterResponse& response, BrokerId id, const RegisteredListener& at,
              const std::optional<std::string>& rack, bool fenced) {
  auto& node = response.brokers.emplace_back();
  node.broker_id = id.value;
  node.host = at.host;
  node.port = at.port;
  if (rack) node.rack = *rack;
  node.is_fenced = fenced;
}

// `controller` is told only if it is among the nodes.
void answer(const Services& services, Call& call, const DescribeClusterRequest& request, EndpointType here,
            BrokerId controller, DescribeClusterResponse response) {
  response.cluster_id = services.cluster_id(call.lane());
  response.endpoint_type = static_cast<int8_t>(here);
  const bool listed =
      std::ranges::find(response.brokers, controller.value,
                        &DescribeClusterResponse::DescribeClusterBroker::broker_id) != response.brokers.end();
  response.controller_id = listed ? controller.value : kNoBroker.value;
  if (request.include_cluster_authorized_operations)
    response.cluster_authorized_operations = Access(services, call).cluster_operations();
  call.reply(response);
}

// The answer has the cluster's id, and no way to say that nobody knows it yet.
bool knows_cluster(const Services& services, const io::Lane& lane) {
  return !services.image(lane).empty() && !services.cluster_id(lane).empty();
}

// The error is Kafka's. An unformatted node needs only the id, also if its principal has just ClusterAction, or the level is old.
void refuse_but_state_id(const Services& services, Call& call, const Error& error) {
  DescribeClusterResponse response;
  response.error_code = static_cast<int16_t>(error.code);
  response.error_message = error.message;
  response.cluster_id = services.cluster_id(call.lane());
  call.reply(response);
}

void wait_for_cluster(Services& services, Call call) {
  io::Lane& lane = call.lane();
  EarlyCalls& early = services.early_calls[static_cast<size_t>(lane.index())];
  early.calls.push_back(std::move(call));
  if (early.calls.size() > 1) return;
  early.timer = lane.after(kLookAgain, [&services, &early] {
    for (Call& waiting : std::exchange(early.calls, {}))
      handle_controller_describe_cluster(services, std::move(waiting));
  });
}

void reply_with_text(Call& call, std::string_view text) {
  DescribeClusterResponse response;
  response.report = as_bytes(text);
  call.reply(response);
}

// The logins that a client must not take away.
std::string logins_json(const Services& services, const Call& call) {
  json::Array nodes, super_users;
  for (const std::string& user : services.own_users) nodes.emplace_back("User:" + user);
  if (const auto acls = authorizer::read_configuration(services.configs.given(), {}))
    for (const std::string& principal : acls->rules.super_users) super_users.emplace_back(principal);
  const ports::Principal& caller = call.client().principal;
  return json::serialize(json::Object{{"caller", caller.type + ":" + caller.name},
                                      {"nodes", std::move(nodes)},
                                      {"super_users", std::move(super_users)}});
}

void handle_report_request(Services& services, Call call, const DescribeClusterRequest& request) {
  using enum ReportKind;
  ports::ReportRequest report{ReportKind{request.report}};
  if (report.kind == kLagHistory) {
    if (!require(services, call, AclOperation::kDescribe, ResourceType::kGroup, request.report_group)) return;
    report.group = request.report_group;
    report.topic_access = Access(services, call).visible_topics();
  } else {
    // A backup has the credentials, so it needs the same permission as fetching the metadata log.
    // The metrics and the log name all topics and groups, so they need the permission that can grant any other.
    // So does the console's token.
    auto operation = report.kind == kMetadataBackup ? AclOperation::kClusterAction : AclOperation::kDescribe;
    if (report.kind == kMetrics || report.kind == kLog || report.kind == kConsoleLink)
      operation = AclOperation::kAlter;
    if (!require(services, call, operation, ResourceType::kCluster, kClusterResource)) return;
  }
  if (report.kind == kConsoleLink) return reply_with_text(call, services.console_link);
  if (report.kind == kLogins) return reply_with_text(call, logins_json(services, call));
  reply_with_report<DescribeClusterResponse>(
      services, std::move(call), report,
      {kHealth, kTraffic, kMetadataBackup, kClients, kTrafficHistory, kLagHistory, kVersion, kMetrics, kLog});
}

}  // namespace

void handle_broker_describe_cluster(Services& services, Call call) {
  const auto request = call.decode<DescribeClusterRequest>();
  if (!request) return;
  if (const Status fits = check(*request, call.version(), EndpointType::kBroker); !fits)
    return call.refuse_whole(fits.error());
  if (request->storage.action != 0) return handle_storage_request(services, std::move(call), *request);
  if (request->report != 0) return handle_report_request(services, std::move(call), *request);
  DescribeClusterResponse response;
  std::vector<BrokerId> unfenced;
  services.image(call.lane()).brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    if (!broker.fenced) unfenced.push_back(id);
    const RegisteredListener* at = broker.listener(call.client().listener);
    if (at && (!broker.fenced || request->include_fenced_brokers))
      add_node(response, id, *at, broker.rack, broker.fenced);
  });
  // As in Metadata, any broker passes as the controller.
  const BrokerId controller =
      unfenced.empty() ? kNoBroker : unfenced[services.runtime.random().below(unfenced.size())];
  answer(services, call, *request, EndpointType::kBroker, controller, std::move(response));
}

void handle_controller_describe_cluster(Services& services, Call call) {
  const auto request = call.decode<DescribeClusterRequest>();
  if (!request) return;
  if (request->storage.action != 0) return handle_storage_request(services, std::move(call), *request);
  const Access access(services, call);
  const bool is_only_a_node = request->report == 0 &&
                              !access.allows_on_cluster_quietly(AclOperation::kAlter) &&
                              access.allows_on_cluster_quietly(AclOperation::kClusterAction);
  if (!is_only_a_node &&
      !require(services, call, AclOperation::kAlter, ResourceType::kCluster, kClusterResource))
    return;
  if (ReportKind{request->report} == ReportKind::kConsoleLink)
    return reply_with_text(call, services.console_link);
  if (request->report >= std::to_underlying(ReportKind::kVersion))
    return reply_with_report<DescribeClusterResponse>(
        services, std::move(call), {ReportKind{request->report}},
        {ReportKind::kVersion, ReportKind::kMetrics, ReportKind::kLog});
  if (!knows_cluster(services, call.lane())) {
    if (call.lane().clock().now() - call.received() < kWaitAtMost)
      return wait_for_cluster(services, std::move(call));
    return call.refuse_whole({ErrorCode::kRequestTimedOut,
                              "This controller does not know its cluster id yet. It is waiting for the "
                              "metadata log"});
  }
  if (is_only_a_node && !access.allows_on_cluster(AclOperation::kAlter))
    return refuse_but_state_id(services, call, denial(ResourceType::kCluster));
  const ClusterImage& image = services.image(call.lane());
  if (!image.metadata_version().controller_registration) {
    return refuse_but_state_id(
        services, call,
        {ErrorCode::kUnsupportedVersion,
         "Controllers can't be described at the cluster's metadata.version; send the request "
         "to a broker, or raise it with kafka-features upgrade"});
  }
  if (const Status fits = check(*request, call.version(), EndpointType::kController); !fits)
    return call.refuse_whole(fits.error());
  DescribeClusterResponse response;
  image.controllers().for_each([&](BrokerId id, const ControllerRegistration& controller) {
    const auto at =
        std::ranges::find(controller.listeners, call.client().listener, &RegisteredListener::name);
    if (at != controller.listeners.end()) add_node(response, id, *at, std::nullopt, false);
  });
  answer(services, call, *request, EndpointType::kController, services.quorum.leader(call.lane()),
         std::move(response));
}

}  // namespace moldau::api
