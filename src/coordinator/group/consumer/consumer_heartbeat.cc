#include "coordinator/group/consumer/consumer_heartbeat.h"

#include <fmt/format.h>

#include <utility>

#include "base/simulation_hooks.h"
#include "coordinator/group/consumer/membership.h"
#include "coordinator/group/consumer/rebalance.h"

namespace moldau::consumer {
namespace {

constexpr int16_t kFirstWithClientMemberIds = 1;  // KIP-1082

using membership::is_blank;

Status check_first_heartbeat(const HeartbeatRequest& request) {
  if (request.rebalance_timeout_ms == -1)
    return invalid_request("RebalanceTimeoutMs must be provided in first request.");
  if (!request.topic_partitions || !request.topic_partitions->empty())
    return invalid_request("TopicPartitions must be empty when (re-)joining.");
  if (!request.subscribed_topic_names && !request.subscribed_topic_regex)
    return invalid_request(
        "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.");
  return {};
}

// The previous epoch is accepted from a member that missed a response, unless it still uses a partition that it had to give up.
Status check_member_epoch(const CurrentAssignment& current, const HeartbeatRequest& request) {
  if (request.member_epoch == current.epoch) return {};
  const auto is_assigned = [&](const HeartbeatRequest::TopicPartitions& topic) {
    return std::ranges::all_of(topic.partitions, [&](int32_t partition) {
      return find_partition(current.assigned, {topic.topic_id, PartitionId(partition)}) != nullptr;
    });
  };
  if (request.member_epoch < current.epoch && request.member_epoch == current.previous_epoch &&
      request.topic_partitions && std::ranges::all_of(*request.topic_partitions, is_assigned))
    return {};
  return fail(
      ErrorCode::kFencedMemberEpoch,
      fmt::format("The member has epoch {}, but the group coordinator knows it at epoch {}. The member must "
                  "abandon all its partitions and rejoin.",
                  request.member_epoch, current.epoch));
}

// The member has missed a response, or was fenced. It joins again as a dynamic member would.
bool holds_instance(const ConsumerGroup& group, std::string_view member_id, InstanceId instance_id) {
  if (!instance_id) return false;
  const auto member = find_member(group, member_id, instance_id);
  return member && !(*member)->metadata->classic && (*member)->current->epoch != kStaticLeaveEpoch;
}

Status check_instance_is_released(const ConsumerGroup& group, InstanceId instance_id) {
  const std::string* holder = instance_id ? group.static_member(*instance_id) : nullptr;
  if (!holder) return {};
  const Member& member = *group.member(*holder);
  // A classic static member never says that it leaves.
  if (member.metadata->classic || member.current->epoch == kStaticLeaveEpoch) return {};
  return fail(ErrorCode::kUnreleasedInstanceId,
              "The instance id belongs to a member that has not left the group.");
}

// Most heartbeats have only the member's id and epoch, and perhaps its partitions.
bool may_change_metadata(const MemberMetadata& member, const HeartbeatRequest& request,
                         const GroupClient& client) {
  return request.rack_id || request.rebalance_timeout_ms != -1 || request.server_assignor ||
         request.subscribed_topic_names || request.subscribed_topic_regex || member.classic ||
         member.client_id != client.id || member.client_host != client.host;
}

MemberMetadata with_request(MemberMetadata member, const HeartbeatRequest& request,
                            const GroupClient& client) {
  if (request.instance_id) member.instance_id = request.instance_id;
  if (request.rack_id) member.rack_id = request.rack_id;
  if (request.rebalance_timeout_ms != -1) member.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.server_assignor) member.assignor = request.server_assignor;
  if (request.subscribed_topic_names) member.topics = topic_names(*request.subscribed_topic_names);
  if (request.subscribed_topic_regex) member.regex = *request.subscribed_topic_regex;
  member.client_id = client.id;
  member.client_host = client.host;
  member.classic.reset();
  return member;
}

// A member sends all fields again after an error or a timeout. It may have missed an assignment.
bool is_full_request(const HeartbeatRequest& request) {
  return request.rebalance_timeout_ms != -1 && request.topic_partitions &&
         (request.subscribed_topic_names || request.subscribed_topic_regex);
}

void watch_revocation(MemberTimers& timers, const ConsumerGroup& group, std::string_view member_id,
                      const CurrentAssignment& before, Instant now) {
  const Member& member = *group.member(member_id);
  const Instant deadline = now + from_ms(member.metadata->rebalance_timeout_ms);
  if (member.current->state != MemberState::kUnrevokedPartitions)
    timers.cancel(Timer::kRevocation, group.id(), member_id);
  else if (*member.current != before)
    timers.set(Timer::kRevocation, group.id(), member_id, deadline);
  else
    timers.set_if_absent(Timer::kRevocation, group.id(), member_id, deadline);
}

}  // namespace

Status check_heartbeat(const HeartbeatRequest& request, int16_t version, const Options& options) {
  const int32_t epoch = request.member_epoch;
  if ((version >= kFirstWithClientMemberIds || epoch > 0 || epoch == kLeaveEpoch) &&
      is_blank(request.member_id))
    return invalid_request("MemberId can't be empty.");
  if (is_blank(request.group_id)) return invalid_request("GroupId can't be empty.");
  if (is_blank(request.instance_id)) return invalid_request("InstanceId can't be empty.");
  if (is_blank(request.rack_id)) return invalid_request("RackId can't be empty.");
  if (epoch == kJoinEpoch) TRY(check_first_heartbeat(request));
  if (epoch == kStaticLeaveEpoch && !request.instance_id) return invalid_request("InstanceId can't be null.");
  if (epoch < kStaticLeaveEpoch) return invalid_request("MemberEpoch is invalid.");
  if (!request.server_assignor || options.assignor_named(*request.server_assignor)) return {};
  std::string names;
  for (const assignor::NamedAssignor* known : options.assignors)
    (names += names.empty() ? "" : ", ") += known->name;
  constexpr size_t kMaxQuoted = 255;
  return fail(ErrorCode::kUnsupportedAssignor,
              fmt::format("ServerAssignor {} is not supported. Supported assignors: {}.",
                          request.server_assignor->substr(0, kMaxQuoted), names));
}

Result<HeartbeatResponse> plan_heartbeat(ConsumerGroups& groups, GroupDraft& draft,
                                         const HeartbeatRequest& request, std::string_view member_id,
                                         const GroupClient& client, Moment now) {
  ClusterView& cluster = groups.cluster();
  const ConsumerGroup& group = draft.group();
  TRY(check_capacity(group, cluster.options(), member_id, request.instance_id));
  if (request.member_epoch == kJoinEpoch && holds_instance(group, member_id, request.instance_id)) {
    reached<"static member repeats its join">();
  } else if (request.member_epoch == kJoinEpoch) {
    TRY(check_instance_is_released(group, request.instance_id));
    replace_static_member(draft, groups.timers(), member_id, request.instance_id);
  } else {
    TRY_ASSIGN(const Member* member, find_member(group, member_id, request.instance_id));
    TRY(check_member_epoch(*member->current, request));
  }
  const Member* known = group.member(member_id);
  const Member before = known ? *known : Member();

  bool subscription_changed = false;
  if (may_change_metadata(*before.metadata, request, client)) {
    TRY_ASSIGN(subscription_changed,
               update_member(draft, cluster, member_id, with_request(*before.metadata, request, client)));
  } else {
    refresh_metadata(draft, cluster);
  }
  update_target(draft, cluster, now.wall_ms);
  const auto owned =
      request.topic_partitions ? std::optional(flattened(*request.topic_partitions)) : std::nullopt;
  TRY(reconcile(draft, cluster, member_id, owned, subscription_changed));

  const Member& after = *group.member(member_id);
  groups.extend_session(group, member_id, now.now);
  watch_revocation(groups.timers(), group, member_id, *before.current, now.now);
  groups.refresh_regex(group, after.metadata->regex, client, now);

  HeartbeatResponse response;
  response.member_id = member_id;
  response.member_epoch = after.current->epoch;
  response.heartbeat_interval_ms = cluster.heartbeat_interval_ms(group.id());
  if (request.member_epoch == kJoinEpoch || is_full_request(request) ||
      after.current->assigned != before.current->assigned)
    response.assignment = HeartbeatResponse::Assignment{
        by_topic<HeartbeatResponse::TopicPartitions>(without_epochs(after.current->assigned))};
  return response;
}

Result<std::optional<Departure>> plan_leave(GroupDraft& draft, const HeartbeatRequest& request) {
  TRY_ASSIGN(const Member* member, find_member(draft.group(), request.member_id, request.instance_id));
  if (request.member_epoch == kLeaveEpoch)
    return std::optional(Departure{draft.group().id(), {std::string(request.member_id)}, "left"});
  CurrentAssignment current = *member->current;
  current.epoch = kStaticLeaveEpoch;
  current.revoking.clear();
  for (OwnedPartition& partition : current.assigned) partition.epoch = kJoinEpoch;
  draft.set_current(request.member_id, std::move(current));
  return std::optional<Departure>();
}

}  // namespace moldau::consumer
