#include "coordinator/group/classic/classic_kind.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/assert.h"
#include "base/java_text.h"
#include "coordinator/group/classic/group_replies.h"
#include "coordinator/group/classic/subscription.h"

namespace moldau {
namespace {

constexpr int16_t kFirstThatRequiresMemberId = 4;  // KIP-394
constexpr int16_t kFirstThatSkipsAssignment = 9;   // KIP-814
constexpr int16_t kFirstThatKnowsGroupIdNotFound = 6;

// How long a member that has no id yet may wait for its first join to be answered. It can't heartbeat, and its connection
// says nothing while it waits: this is what removes those that have given up.
constexpr int32_t kNewMemberJoinTimeoutMs = 5 * 60 * 1000;

bool contradicts(const std::optional<std::string_view>& said, const std::optional<std::string>& real) {
  return said && real && *said != *real;
}

bool same_protocols(const ClassicMember& member, const protocol::JoinGroupRequest& request) {
  return member.protocols == distinct_protocols(request.protocols);
}

// Why a known member's JoinGroup starts a rebalance. A consumer's metadata has more than its topics, such as owned partitions.
std::string_view rejoin_action(const ClassicGroup& group, const ClassicMember& member,
                               const protocol::JoinGroupRequest& request) {
  if (same_protocols(member, request)) return "rejoined as the leader";
  std::set<std::string, std::less<>> before, after;
  const bool readable = group.uses_consumer_protocol() &&
                        add_subscribed_topics(as_bytes(member.protocols.front().metadata), before) &&
                        add_subscribed_topics(request.protocols.front().metadata, after);
  return readable && before != after ? "changed its subscription" : "rejoined with new metadata";
}

bool adds_topic(const ClassicGroup& group, const ClassicMember& member) {
  std::set<std::string, std::less<>> topics;
  return group.uses_consumer_protocol() &&
         add_subscribed_topics(as_bytes(member.protocols.front().metadata), topics) &&
         !std::ranges::all_of(topics,
                              [&](const std::string& topic) { return group.is_subscribed_to(topic); });
}

}  // namespace

Status ClassicKind::replay(protocol::GroupRecordType /*type*/, Bytes key, std::optional<Bytes> value) {
  TRY_ASSIGN(const auto record, ClassicRecordView::decode(key, value));
  groups_.remove(record.key.group);
  if (record.value)
    groups_.put(std::make_unique<ClassicGroup>(ClassicGroup::from_record(record.key.group, *record.value)));
  return {};
}

void ClassicKind::loaded(Moment now, Effects& out) {
  for (const auto& [id, any] : groups_.all()) {
    // Only if group.max.size was lowered: members get the chance to commit before some of them have to go.
    const bool too_large = any->size() > static_cast<size_t>(options_.max_size);
    if (auto* group = dynamic_cast<ClassicGroup*>(any.get()))
      activate(*group, too_large ? "it has more members than group.max.size" : "", now, out);
  }
}

void ClassicKind::activate(ClassicGroup& group, std::string_view cause, Moment now, Effects& out) {
  rebalancer_.cancel_rebalance(group);  // deadlines may be left from the time before an upgrade
  for (const auto& [id, member] : group.members())
    rebalancer_.expect_heartbeat(group, id, member.session_timeout_ms, now);
  if (!cause.empty()) rebalancer_.prepare_rebalance(group, cause, now, out);
}

// They retry, and then find a consumer group, or the classic group if the conversion could not be stored.
void ClassicKind::release_waiting_members(ClassicGroup& group, Moment now, Effects& out) {
  for (const auto& [id, member] : group.members()) {
    const auto call = group.take_join(*group.member(id));
    if (!call) continue;
    out.joins.push_back(join_error(*call, id, ErrorCode::kRebalanceInProgress));
    rebalancer_.expect_heartbeat(group, id, member.session_timeout_ms, now);
  }
  rebalancer_.answer_syncs(group, ErrorCode::kRebalanceInProgress, now, out);
}

protocol::DescribeGroupsResponse::DescribedGroup ClassicKind::describe(std::string_view group,
                                                                       int16_t version, Arena& arena) const {
  if (const ClassicGroup* found = groups_.find<ClassicGroup>(group)) return found->describe(arena);
  protocol::DescribeGroupsResponse::DescribedGroup out;
  out.group_id = group;
  out.group_state = "Dead";
  if (version >= kFirstThatKnowsGroupIdNotFound) {
    out.error_code = static_cast<int16_t>(ErrorCode::kGroupIdNotFound);
    out.error_message = arena.keep("Group " + std::string(group) +
                                   (groups_.find(group) ? " is not a classic group." : " not found."));
  }
  return out;
}

// ---- JoinGroup

Effects ClassicKind::join(const JoinRequest& request, const GroupClient& client, CallId call,
                          const Uuid& fresh, Moment now) {
  const Join join{request, client, call, fresh, now};
  if (auto* group = groups_.find<ClassicGroup>(request.group_id)) return join_group(*group, join);
  if (!request.member_id.empty()) return refused_join(call, request.member_id, ErrorCode::kUnknownMemberId);
  return create_group(join);
}

// The group exists only once its first record is appended.
Effects ClassicKind::create_group(const Join& join) {
  Effects out;
  std::unique_ptr<Group> replaced = groups_.remove(join.request.group_id);
  if (replaced) replaced->add_tombstones(out.records);
  ClassicGroup& group = groups_.put(std::make_unique<ClassicGroup>(std::string(join.request.group_id)));
  group.move_to(GroupState::kEmpty, join.now.wall_ms);
  out.records.push_back(group_record(group.id(), group.to_record({})));
  out.then = [this, &group, call = join.call, replaced = std::move(replaced),
              joined = join_group(group, join)](ErrorCode error, Moment) mutable {
    if (error == ErrorCode::kNone) return std::move(joined);
    for (const auto& [id, member] : group.members()) rebalancer_.forget_heartbeat(group, id);
    for (const auto& id : group.pending_joins()) rebalancer_.forget_heartbeat(group, id);
    rebalancer_.cancel_rebalance(group);
    const auto removed = groups_.remove(group.id());
    ASSERT(removed, "it was made by the operation that has just failed");
    if (replaced) groups_.put(std::move(replaced));
    return refused_join(call, "", storing_error(error));
  };
  return out;
}

Effects ClassicKind::join_group(ClassicGroup& group, const Join& join) {
  const JoinRequest& request = join.request;
  Effects out;
  if (!has_room_for(group, request.member_id)) {
    if (group.member(request.member_id))
      rebalancer_.answer_and_remove(group, std::string(request.member_id), out);
    else
      group.remove(request.member_id);  // an id that was only given out
    return refused_join(join.call, "", ErrorCode::kGroupMaxSizeReached, std::move(out));
  }
  if (!group.supports(request.protocol_type, request.protocols))
    return refused_join(join.call, request.member_id, ErrorCode::kInconsistentGroupProtocol);
  if (request.member_id.empty()) {
    join_new(group, join, out);
  } else {
    join_known(group, join, out);
  }
  return out;
}

// During a rebalance those who wait count, not the members: the group may have been larger than is allowed by now, and so
// it is the last ones to rejoin that don't get in again.
bool ClassicKind::has_room_for(ClassicGroup& group, std::string_view member_id) const {
  const auto room = static_cast<size_t>(options_.max_size);
  const ClassicMember* member = group.member(member_id);
  switch (group.state()) {
    case GroupState::kEmpty: return true;
    case GroupState::kPreparingRebalance:
      return (member && member->awaiting_join) || group.awaiting_joins() < room;
    default: return member || group.size() < room;
  }
}

void ClassicKind::join_new(ClassicGroup& group, const Join& join, Effects& out) {
  const auto& [request, client, call, fresh, now] = join;
  const std::string_view named_after = request.group_instance_id ? *request.group_instance_id : client.id;
  std::string member_id = "-" + java_uuid_text(fresh);
  if (named_after.size() + member_id.size() <= INT16_MAX)
    member_id.insert(0, named_after);  // the longest string
  if (request.group_instance_id) {
    if (group.static_member(*request.group_instance_id))
      return replace_static_member(group, join, std::move(member_id), out);
    return add_member(group, join, std::move(member_id), out);
  }
  if (client.version < kFirstThatRequiresMemberId) return add_member(group, join, std::move(member_id), out);
  // It gets its id first, and is a member only once it has come back with it: answers that get lost leave no members behind.
  group.pending_joins().insert(member_id);
  rebalancer_.expect_heartbeat(group, member_id, request.session_timeout_ms, now);
  out.joins.push_back(join_error(call, member_id, ErrorCode::kMemberIdRequired));
}

void ClassicKind::join_known(ClassicGroup& group, const Join& join, Effects& out) {
  const auto& [request, client, call, fresh, now] = join;
  if (group.is_pending(request.member_id)) {
    // An id that was given out for a dynamic member isn't a static one's.
    if (request.group_instance_id)
      return out.joins.push_back(join_error(call, "", ErrorCode::kUnknownServerError));
    return add_member(group, join, std::string(request.member_id), out);
  }
  const ErrorCode error = group.validate(request.member_id, request.group_instance_id);
  if (error != ErrorCode::kNone) return out.joins.push_back(join_error(call, request.member_id, error));

  ClassicMember& member = *group.member(request.member_id);
  const bool leads = group.is_leader(member.id);
  if (group.is(GroupState::kEmpty))
    return out.joins.push_back(join_error(call, request.member_id, ErrorCode::kUnknownMemberId));
  // The member may have missed the first response. But the leader of a stable group wants a rebalance: it may know of new partitions.
  const bool may_repeat =
      group.is(GroupState::kCompletingRebalance) || (group.is(GroupState::kStable) && !leads);
  if (!may_repeat || !same_protocols(member, request)) return update_member(group, member, join, out);
  out.joins.push_back(join_answer(call, group, member.id, leads));
}

void ClassicKind::add_member(ClassicGroup& group, const Join& join, std::string member_id, Effects& out) {
  const auto& [request, client, call, fresh, now] = join;
  ClassicMember member;
  member.id = std::move(member_id);
  if (request.group_instance_id) member.instance_id = std::string(*request.group_instance_id);
  member.client_id = client.id;
  member.client_host = client.host;
  member.rebalance_timeout_ms = request.rebalance_timeout_ms;
  member.session_timeout_ms = request.session_timeout_ms;
  member.protocols = distinct_protocols(request.protocols);
  member.awaiting_join = call;
  member.is_new = true;
  if (group.is(GroupState::kPreparingRebalance) && group.previous_state() == GroupState::kEmpty)
    group.member_was_added = true;
  const ClassicMember& added = group.add(std::move(member), request.protocol_type);
  rebalancer_.expect_heartbeat(group, added.id, kNewMemberJoinTimeoutMs, now);
  rebalancer_.rebalance_or_complete(group, added.cause("joined", request.reason), now, out);
}

void ClassicKind::update_member(ClassicGroup& group, ClassicMember& member, const Join& join, Effects& out) {
  const auto& [request, client, call, fresh, now] = join;
  // It asks again while its first question waits: only one answer can be the right one, and the client knows the last call.
  if (const auto earlier = group.take_join(member))
    out.joins.push_back(join_error(*earlier, member.id, ErrorCode::kRebalanceInProgress));
  const std::string cause = group.is(GroupState::kPreparingRebalance)
                                ? std::string()
                                : member.cause(rejoin_action(group, member, request), request.reason);
  group.set_protocols(member, distinct_protocols(request.protocols));
  member.rebalance_timeout_ms = request.rebalance_timeout_ms;
  member.session_timeout_ms = request.session_timeout_ms;
  group.await_join(member, call);
  rebalancer_.rebalance_or_complete(group, cause, now, out);
}

// ---- static members (KIP-345)

// A static member came back under a new id, without a rebalance.
struct ClassicKind::NewStaticMember {
  std::string instance_id;
  std::string old_id, new_id;
  CallId call;
  bool can_skip_assignment = false;  // JoinGroup v9 (KIP-814)
  std::optional<std::string> leader_before;
};

void ClassicKind::replace_static_member(ClassicGroup& group, const Join& join, std::string new_id,
                                        Effects& out) {
  const auto& [request, client, call, fresh, now] = join;
  const std::string old_id = *group.static_member(*request.group_instance_id);
  const std::optional<std::string> leader_before = group.leader();
  ClassicMember& old = *group.member(old_id);
  // Whoever still goes under the old id is fenced.
  if (const auto earlier = group.take_join(old))
    out.joins.push_back(join_error(*earlier, old_id, ErrorCode::kFencedInstanceId));
  if (const auto sync = std::exchange(old.awaiting_sync, std::nullopt))
    out.syncs.push_back(sync_error(*sync, ErrorCode::kFencedInstanceId));
  rebalancer_.forget_heartbeat(group, old_id);

  ClassicMember& member = group.rename_static(*request.group_instance_id, old_id, new_id);
  group.set_protocols(member, distinct_protocols(request.protocols));
  member.rebalance_timeout_ms = request.rebalance_timeout_ms;
  member.session_timeout_ms = request.session_timeout_ms;
  group.await_join(member, call);
  rebalancer_.expect_heartbeat(group, member.id, member.session_timeout_ms, now);

  if (group.is(GroupState::kCompletingRebalance))
    return rebalancer_.prepare_rebalance(
        group, member.cause("replaced a static member before the assignment", request.reason), now, out);
  if (!group.is(GroupState::kStable)) return rebalancer_.maybe_complete_join(group, now, out);
  if (group.protocol_name() != group.choose_protocol())
    return rebalancer_.rebalance_or_complete(
        group, member.cause("replaced a static member and changed the protocol", request.reason), now, out);
  if (adds_topic(group, member))
    return rebalancer_.rebalance_or_complete(
        group, member.cause("replaced a static member and added a topic", request.reason), now, out);
  // The same member with the same wishes: it gets what it had, and nobody else notices.
  Assignments assignment;
  for (const auto& [id, m] : group.members()) assignment.emplace(id, m.assignment);
  out.records.push_back(group_record(group.id(), group.to_record(assignment)));
  out.any_size = true;
  const bool can_skip = client.version >= kFirstThatSkipsAssignment;
  NewStaticMember what{*member.instance_id, old_id, std::move(new_id), call, can_skip, leader_before};
  out.then = std::bind_front(&ClassicKind::static_member_stored, this, std::ref(group), std::move(what));
}

Effects ClassicKind::static_member_stored(ClassicGroup& group, const NewStaticMember& what, ErrorCode error,
                                          Moment now) {
  Effects out;
  ClassicMember& member = *group.member(what.new_id);
  group.take_join(member);
  if (error != ErrorCode::kNone) {
    JoinReply reply = join_answer(what.call, group, "");
    reply.response.error_code = static_cast<int16_t>(storing_error(error));
    out.joins.push_back(std::move(reply));
    rebalancer_.forget_heartbeat(group, what.new_id);
    ClassicMember& back = group.rename_static(what.instance_id, what.new_id, what.old_id);
    rebalancer_.expect_heartbeat(group, back.id, back.session_timeout_ms, now);
    return out;
  }
  JoinReply reply = join_answer(what.call, group, what.new_id);
  if (what.can_skip_assignment) {
    // A leader learns who is in the group, and that it has nothing to assign.
    reply.response.skip_assignment = group.is_leader(what.new_id);
    if (reply.response.skip_assignment) reply.response.members = group.joined_members(reply.arena);
  } else if (what.leader_before) {
    // Before, a leader had to be kept from assigning: it is told of a leader that is no more.
    reply.response.leader = reply.arena.keep(*what.leader_before);
  }
  out.joins.push_back(std::move(reply));
  return out;
}

// ---- SyncGroup, Heartbeat, LeaveGroup

Effects ClassicKind::sync(const protocol::SyncGroupRequest& request, CallId call) {
  Effects out;
  auto* group = groups_.find<ClassicGroup>(request.group_id);
  if (!group || group->is(GroupState::kEmpty)) return refused_sync(call, ErrorCode::kUnknownMemberId);
  const ErrorCode error =
      group->validate(request.member_id, request.group_instance_id, request.generation_id);
  if (error != ErrorCode::kNone) return refused_sync(call, error);
  if (contradicts(request.protocol_type, group->protocol_type()) ||
      contradicts(request.protocol_name, group->protocol_name()))
    return refused_sync(call, ErrorCode::kInconsistentGroupProtocol);
  if (group->is(GroupState::kPreparingRebalance)) return refused_sync(call, ErrorCode::kRebalanceInProgress);

  ClassicMember& member = *group->member(request.member_id);
  rebalancer_.synced(*group, member.id);
  if (group->is(GroupState::kStable)) {
    out.syncs.push_back(sync_answer(call, *group, member));
    return out;
  }
  if (const auto earlier = std::exchange(member.awaiting_sync, call))
    out.syncs.push_back(sync_error(*earlier, ErrorCode::kRebalanceInProgress));
  if (!group->is_leader(member.id)) return out;
  Assignments assigned;
  for (const auto& a : request.assignments)
    if (group->member(a.member_id))
      assigned.insert_or_assign(std::string(a.member_id), std::string(as_text(a.assignment)));
  out.records.push_back(group_record(group->id(), group->to_record(assigned)));
  out.any_size = true;
  out.then = std::bind_front(&ClassicKind::assignment_stored, this, std::ref(*group), std::move(assigned));
  return out;
}

Effects ClassicKind::assignment_stored(ClassicGroup& group, const Assignments& assigned, ErrorCode error,
                                       Moment now) {
  Effects out;
  if (error != ErrorCode::kNone) {
    for (const auto& [id, member] : group.members()) group.set_assignment(id, {});
    rebalancer_.answer_syncs(group, storing_error(error), now, out);
    rebalancer_.rebalance_or_complete(
        group, "the assignment could not be stored: " + std::string(error_name(error)), now, out);
    return out;
  }
  for (const auto& [id, member] : group.members()) {
    const auto at = assigned.find(id);
    group.set_assignment(id, at == assigned.end() ? std::string() : at->second);
  }
  group.move_to(GroupState::kStable, now.wall_ms);
  out.events.push_back(classic_rebalance_completed(
      group, group.generation(), group.protocol_name().value_or(""), group.leader().value_or("")));
  rebalancer_.answer_syncs(group, ErrorCode::kNone, now, out);
  return out;
}

void ClassicKind::extend_session(std::string_view group_id, std::string_view member_id, Moment now) {
  auto* group = groups_.find<ClassicGroup>(group_id);
  if (const ClassicMember* member = group ? group->member(member_id) : nullptr)
    rebalancer_.expect_heartbeat(*group, member->id, member->session_timeout_ms, now);
}

ErrorCode ClassicKind::heartbeat(const protocol::HeartbeatRequest& request, Moment now) {
  auto* group = groups_.find<ClassicGroup>(request.group_id);
  if (!group) return ErrorCode::kUnknownMemberId;
  const ErrorCode error =
      group->validate(request.member_id, request.group_instance_id, request.generation_id);
  if (error != ErrorCode::kNone) return error;
  ClassicMember& member = *group->member(request.member_id);
  member.loaded_generation.reset();
  rebalancer_.expect_heartbeat(*group, member.id, member.session_timeout_ms, now);
  return group->is(GroupState::kPreparingRebalance) ? ErrorCode::kRebalanceInProgress : ErrorCode::kNone;
}

Outcome<protocol::LeaveGroupResponse> ClassicKind::leave(const protocol::LeaveGroupRequest& request,
                                                         Moment now) {
  Outcome<protocol::LeaveGroupResponse> out;
  auto* group = groups_.find<ClassicGroup>(request.group_id);
  bool left = false;
  std::string cause;  // names the first member that leaves
  const auto remove = [&](std::string_view member_id, std::string_view action,
                          std::optional<std::string_view> reason) {
    if (cause.empty()) cause = group->member(member_id)->cause(action, reason);
    rebalancer_.answer_and_remove(*group, std::string(member_id), out.effects);
  };
  for (const auto& leaving : request.members) {
    auto& answer = out.response.members.emplace_back();
    answer.member_id = leaving.member_id;
    answer.group_instance_id = leaving.group_instance_id;
    ErrorCode error = ErrorCode::kUnknownMemberId;
    if (group && leaving.member_id.empty()) {  // an administrator removes a static member by its instance id
      const std::string* member =
          leaving.group_instance_id ? group->static_member(*leaving.group_instance_id) : nullptr;
      if (member) error = ErrorCode::kNone;
      if (member) remove(*member, "was removed by its instance id", leaving.reason);
    } else if (group && group->is_pending(leaving.member_id)) {
      rebalancer_.forget_heartbeat(*group, leaving.member_id);
      group->remove(leaving.member_id);
      error = ErrorCode::kNone;
    } else if (group) {
      error = group->validate(leaving.member_id, leaving.group_instance_id);
      if (error == ErrorCode::kNone) remove(leaving.member_id, "left", leaving.reason);
    }
    answer.error_code = static_cast<int16_t>(error);
    left = left || error == ErrorCode::kNone;
  }
  if (!left || group->is(GroupState::kEmpty)) return out;
  if (group->is(GroupState::kPreparingRebalance) && !cause.empty())
    out.effects.events.push_back(members_removed(*group, group->generation(), cause));
  rebalancer_.rebalance_or_complete(
      *group, cause.empty() ? "a client left before it completed its first join" : cause, now, out.effects);
  return out;
}

}  // namespace moldau
