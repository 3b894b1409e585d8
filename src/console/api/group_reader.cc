#include "console/api/group_reader.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>

#include "client/share_offsets.h"
#include "metadata/cluster_image.h"
#include "metadata/topic_names.h"
#include "operations/admin/coordinator_lists.h"

namespace moldau::console {
namespace {

template <class Request>
Result<client::Reply<typename Request::Response>> send_to_group_coordinator(
    BrokerRequests& brokers, BrokerId coordinator, Request request,
    protocol::VersionRange versions = Request::kVersions) {
  auto replies = brokers.send(std::map<BrokerId, Request>{{coordinator, std::move(request)}}, versions);
  if (!replies.empty()) return std::move(replies.begin()->second);
  if (!brokers.unresponsive().contains(coordinator))
    return fail(
        ErrorCode::kUnsupportedVersion,
        fmt::format("Broker {}, the group's coordinator, does not support the request.", coordinator.value));
  return fail(ErrorCode::kBrokerNotAvailable,
              fmt::format("Broker {}, the group's coordinator, did not respond.", coordinator.value));
}

Result<client::GroupInfo> describe_one_group(BrokerRequests& brokers, BrokerId coordinator,
                                             const std::string& id, const auto& request) {
  TRY_ASSIGN(const auto reply, send_to_group_coordinator(brokers, coordinator, request));
  if (reply->groups.empty()) return group_failure(id, ErrorCode::kGroupIdNotFound);
  Result<client::GroupInfo> group = client::read_group(reply->groups.front());
  if (!group) return group_failure(id, group.error().code);
  group->coordinator = coordinator;
  return group;
}

// ListGroups has the state, and needs no right on topics.
Result<client::GroupInfo> group_without_members(BrokerRequests& brokers, BrokerId coordinator,
                                                const std::string& id) {
  for (const client::ListedGroup& group : client::list_groups_at(brokers, {coordinator}).entries)
    if (group.name == id)
      return client::GroupInfo{id, absl::AsciiStrToLower(group.type), group.state, {}, coordinator, {}};
  return group_failure(id, ErrorCode::kNotCoordinator);
}

Result<client::GroupInfo> read_group_once(const Call& call, BrokerRequests& brokers, const std::string& id,
                                          Warnings& warnings) {
  TRY_ASSIGN(const BrokerId coordinator, find_group_coordinator(call, id));
  auto group = client::describe_any_kind(
      id, [&](const auto& request) { return describe_one_group(brokers, coordinator, id, request); });
  if (group || group.error().code != ErrorCode::kTopicAuthorizationFailed) return group;
  warnings.add("The members are missing, because you may not describe all topics that they read.");
  return group_without_members(brokers, coordinator, id);
}

// There is no group yet. Any broker can tell whether the user may know that.
std::unexpected<Error> no_groups_yet(client::Cluster& cluster, const std::string& id) {
  const auto reply = cluster.ask(protocol::DescribeGroupsRequest{{id}});
  if (!reply) return std::unexpected(reply.error());
  const bool forbidden = std::ranges::any_of((*reply)->groups, [](const auto& group) {
    return static_cast<ErrorCode>(group.error_code) == ErrorCode::kGroupAuthorizationFailed;
  });
  return group_failure(id, forbidden ? ErrorCode::kGroupAuthorizationFailed : ErrorCode::kGroupIdNotFound);
}

}  // namespace

std::unexpected<Error> group_failure(const std::string& id, ErrorCode code) {
  switch (code) {
    case ErrorCode::kGroupIdNotFound: return fail(code, fmt::format("The group \"{}\" does not exist.", id));
    case ErrorCode::kGroupAuthorizationFailed:
      return fail(code, fmt::format("You may not describe the group \"{}\".", id));
    default:
      return fail(code, fmt::format("The coordinator of the group \"{}\" is not available: {}.", id,
                                    error_name(code)));
  }
}

Result<BrokerId> find_group_coordinator(const Call& call, const std::string& id) {
  // FindCoordinator would create the topic, and most users may not describe it.
  if (!call.image.topic(kConsumerOffsetsTopic)) return no_groups_yet(call.cluster, id);
  TRY_ASSIGN(const auto found, client::find_coordinator_once(call.cluster, id));
  if (found.error != ErrorCode::kNone) return group_failure(id, found.error);
  return found.broker;
}

Result<client::GroupInfo> read_existing_group(const Call& call, BrokerRequests& brokers,
                                              const std::string& id, Warnings& warnings) {
  for (client::Retry retry(call.cluster, call.cluster.short_timeout());;) {
    auto group = read_group_once(call, brokers, id, warnings);
    if (group || !retry.again(group.error().code)) return group;
  }
}

Result<client::GroupOffsets> read_group_offsets(BrokerRequests& brokers, const client::GroupInfo& group) {
  if (group.is_share()) {
    TRY_ASSIGN(const auto reply, send_to_group_coordinator(brokers, group.coordinator,
                                                           client::share_offsets_request(group.name)));
    return client::read_share_offsets(reply.message);
  }
  TRY_ASSIGN(const auto reply,
             send_to_group_coordinator(brokers, group.coordinator, client::offset_fetch_request(group.name),
                                       client::kOffsetFetchVersions));
  TRY_ASSIGN(auto committed, client::read_committed_offsets(group.name, reply.message));
  return client::GroupOffsets{std::move(committed)};
}

}  // namespace moldau::console
