#include "coordinator/group/consumer/classic_members.h"

#include <utility>

#include "coordinator/group/consumer/embedded_protocol.h"
#include "coordinator/group/consumer/membership.h"
#include "coordinator/group/consumer/rebalance.h"

namespace moldau::consumer {
namespace {

// For SyncGroup and Heartbeat.
template <class Request>
Result<const Member*> find_classic_member(const ConsumerGroup& group, const Request& request) {
  TRY_ASSIGN(const Member* member, find_member(group, request.member_id, request.group_instance_id));
  if (!member->metadata->classic) return fail(ErrorCode::kUnknownMemberId);
  if (member->current->epoch != request.generation_id) return fail(ErrorCode::kIllegalGeneration);
  return member;
}

ErrorCode require_rejoin(MemberTimers& timers, const ConsumerGroup& group, std::string_view member_id,
                         Instant now) {
  timers.set_if_absent(Timer::kJoin, group.id(), member_id,
                       now + from_ms(group.member(member_id)->metadata->rebalance_timeout_ms));
  return ErrorCode::kRebalanceInProgress;
}

bool waits_for_other_members(const ConsumerGroup& group, std::string_view member_id) {
  const CurrentAssignment& current = *group.member(member_id)->current;
  return std::ranges::any_of(group.target(member_id), [&](const TopicPartition& partition) {
    return group.is_owned(partition) && !find_partition(current.assigned, partition);
  });
}

}  // namespace

Status check_classic_join(const ConsumerGroup& group, const Options& options,
                          const protocol::JoinGroupRequest& request, std::string_view member_id) {
  if (!options.upgrade && !options.downgrade) return fail(ErrorCode::kInconsistentGroupProtocol);
  TRY(check_capacity(group, options, member_id, request.group_instance_id));
  const auto is_shared = [&](const auto& protocol) {
    return group.all_classic_members_support(protocol.name);
  };
  if (request.protocol_type != kConsumerProtocolType || std::ranges::none_of(request.protocols, is_shared))
    return fail(ErrorCode::kInconsistentGroupProtocol);
  return {};
}

Status plan_classic_join(ConsumerGroups& groups, GroupDraft& draft, const protocol::JoinGroupRequest& request,
                         std::string_view member_id, const GroupClient& client, bool keep_target,
                         Moment now) {
  ClusterView& cluster = groups.cluster();
  const ConsumerGroup& group = draft.group();
  if (request.group_instance_id && !request.member_id.empty())
    TRY(find_member(group, member_id, request.group_instance_id));
  auto subscription = read_subscription(request.protocols.front().metadata, cluster.image());
  if (!subscription) return fail(ErrorCode::kInconsistentGroupProtocol);
  if (request.member_id.empty())
    replace_static_member(draft, groups.timers(), member_id, request.group_instance_id);

  MemberMetadata metadata = group.member(member_id) ? *group.member(member_id)->metadata : MemberMetadata();
  if (request.group_instance_id) metadata.instance_id = request.group_instance_id;
  if (subscription->rack_id) metadata.rack_id = subscription->rack_id;
  if (request.rebalance_timeout_ms != -1) metadata.rebalance_timeout_ms = request.rebalance_timeout_ms;
  metadata.topics = std::move(subscription->topics);
  metadata.regex.clear();
  metadata.client_id = client.id;
  metadata.client_host = client.host;
  metadata.classic = {request.session_timeout_ms, distinct_protocols(request.protocols)};
  TRY_ASSIGN(const bool subscription_changed, update_member(draft, cluster, member_id, std::move(metadata)));
  if (!keep_target) update_target(draft, cluster, now.wall_ms);
  TRY(reconcile(draft, cluster, member_id, std::move(subscription->owned), subscription_changed));

  groups.extend_session(group, member_id, now.now);
  groups.timers().cancel(Timer::kJoin, group.id(), member_id);
  groups.timers().set(Timer::kSync, group.id(), member_id, now.now + from_ms(request.rebalance_timeout_ms));
  return {};
}

Result<std::string> classic_sync(ConsumerGroups& groups, const ConsumerGroup& group,
                                 const protocol::SyncGroupRequest& request, Instant now) {
  TRY_ASSIGN(const Member* member, find_classic_member(group, request));
  const ClassicProtocol& protocol = member->metadata->classic->protocols.front();
  if (request.protocol_type.value_or(kConsumerProtocolType) != kConsumerProtocolType ||
      request.protocol_name.value_or(protocol.name) != protocol.name)
    return fail(ErrorCode::kInconsistentGroupProtocol);
  // A member that has to give up partitions learns which ones from this response.
  if (group.assignment_epoch() > member->current->epoch &&
      member->current->state != MemberState::kUnrevokedPartitions)
    return fail(require_rejoin(groups.timers(), group, request.member_id, now));
  groups.timers().cancel(Timer::kSync, group.id(), request.member_id);
  groups.extend_session(group, request.member_id, now);
  return write_assignment(without_epochs(member->current->assigned), as_bytes(protocol.metadata),
                          groups.cluster().image());
}

ErrorCode classic_heartbeat(ConsumerGroups& groups, const ConsumerGroup& group,
                            const protocol::HeartbeatRequest& request, Instant now) {
  const auto member = find_classic_member(group, request);
  if (!member) return member.error().code;
  groups.extend_session(group, request.member_id, now);
  // The group may have no active member of the consumer protocol, whose heartbeats would do this.
  if (group.state() == State::kAssigning || groups.cluster().has_new_metadata(group))
    groups.timers().set_if_absent(Timer::kAssignment, group.id(), {}, now);
  const CurrentAssignment& current = *(*member)->current;
  const bool has_next_step = current.epoch < group.assignment_epoch() ||
                             current.state == MemberState::kUnrevokedPartitions ||
                             (current.state == MemberState::kUnreleasedPartitions &&
                              !waits_for_other_members(group, request.member_id));
  return has_next_step ? require_rejoin(groups.timers(), group, request.member_id, now) : ErrorCode::kNone;
}

std::optional<Departure> classic_leave(const ConsumerGroup& group, const protocol::LeaveGroupRequest& request,
                                       protocol::LeaveGroupResponse& response) {
  Departure departure{group.id(), {}, "left"};
  for (const auto& leaving : request.members) {
    std::string_view member_id = leaving.member_id;
    if (member_id.empty() && leaving.group_instance_id)
      if (const std::string* holder = group.static_member(*leaving.group_instance_id)) member_id = *holder;
    const auto member = find_member(group, member_id, leaving.group_instance_id);
    if (member) departure.members.emplace_back(member_id);
    response.members.push_back({leaving.member_id, leaving.group_instance_id,
                                static_cast<int16_t>(member ? ErrorCode::kNone : member.error().code)});
  }
  if (departure.members.empty()) return std::nullopt;
  sort_unique(departure.members);
  return departure;
}

}  // namespace moldau::consumer
