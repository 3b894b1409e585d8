#include "coordinator/group/streams/streams_kind.h"

#include <fmt/format.h>

#include <utility>

#include "coordinator/group/streams/streams_membership.h"
#include "coordinator/group/streams/streams_rebalance.h"

namespace moldau::streams {
namespace {

constexpr int16_t kFirstWithDescriptions = 1;
constexpr Duration kExpiryRetry = std::chrono::seconds(1);

Result<HeartbeatOutcome> leave_group(const StreamsGroup& group, const HeartbeatRequest& request) {
  note_shutdown(group, request);  // also from a member that has been removed
  StreamsDraft draft(group);
  TRY(plan_leave(draft, request));
  HeartbeatOutcome out;
  out.response = {.member_id = request.member_id, .member_epoch = request.member_epoch};
  draft.finish(out.effects);
  return out;
}

}  // namespace

StreamsKind::StreamsKind(GroupMap& groups, const Options& options) : groups_(groups), cluster_(options) {
  groups.on_remove([this](std::string_view id) { descriptions_.forget(id); });
}

void StreamsKind::loaded(Moment now, Effects& /*out*/) {
  for (const auto& [id, any] : groups_.all())
    if (const auto* group = dynamic_cast<const StreamsGroup*>(any.get()))
      group->members().for_each(
          [&](const std::string&, const Member& member) { set_timers(*group, member, now.now); });
}

Result<const StreamsGroup*> StreamsKind::find(std::string_view group_id) const {
  if (const auto* group = groups_.find<StreamsGroup>(group_id)) return group;
  return fail(ErrorCode::kGroupIdNotFound,
              groups_.find(group_id) ? "The group is not a streams group." : "The group does not exist.");
}

// ---- heartbeats

Result<HeartbeatOutcome> StreamsKind::heartbeat(const HeartbeatRequest& request, const GroupClient& client,
                                                Moment now) {
  const Group* any = groups_.find(request.group_id);
  if (request.member_epoch == kJoinEpoch && (!any || (any->is_empty() && any->listing().type == "classic")))
    return create_group(request, client, now);
  TRY_ASSIGN(const StreamsGroup* group, find(request.group_id));
  return request.member_epoch < 0 ? leave_group(*group, request) : join_or_stay(*group, request, client, now);
}

// The new group replaces an empty classic group, and keeps its offsets.
Result<HeartbeatOutcome> StreamsKind::create_group(const HeartbeatRequest& request, const GroupClient& client,
                                                   Moment now) {
  StreamsDraft draft(StreamsGroup{std::string(request.group_id)});
  // Kafka 4.4 assumes this record if it is missing, but earlier releases do not.
  draft.write(assignment_epoch_record(request.group_id, kFirstGroupEpoch, 0));
  TRY_ASSIGN(HeartbeatOutcome out, plan_heartbeat(draft, cluster_, request, client, now));
  set_timers(draft.group(), *draft.group().member(request.member_id), now.now);
  if (const Group* replaced = groups_.find(request.group_id)) {
    replaced->add_tombstones(out.effects.records);
    out.effects.events.push_back(group_converted(request.group_id, "streams", 0));
  }
  draft.finish(out.effects);
  out.effects.then = [this, planned = draft.group()](ErrorCode /*error*/, Moment /*now*/) {
    if (const auto* stored = groups_.find<StreamsGroup>(planned.id()))
      stored->memory() = std::move(planned.memory());
    return Effects();
  };
  return out;
}

Result<HeartbeatOutcome> StreamsKind::join_or_stay(const StreamsGroup& group, const HeartbeatRequest& request,
                                                   const GroupClient& client, Moment now) {
  StreamsDraft draft(group);
  TRY_ASSIGN(HeartbeatOutcome out, plan_heartbeat(draft, cluster_, request, client, now));
  const Member* before = group.member(request.member_id);
  const Member& member = *draft.group().member(request.member_id);
  if (!before || before->current != member.current)
    timers_.cancel(Timer::kRevocation, group.id(), request.member_id);
  set_timers(draft.group(), member, now.now);
  if (client.version >= kFirstWithDescriptions &&
      member.metadata->topology_epoch == draft.group().topology()->epoch())
    out.response.topology_description_required = descriptions_.request(group.id(), now.now);
  draft.finish(out.effects);
  return out;
}

// ---- deadlines

void StreamsKind::set_timers(const StreamsGroup& group, const Member& member, Instant now) {
  timers_.set(Timer::kSession, group.id(), *member.id,
              now + from_ms(cluster_.session_timeout_ms(group.id())));
  if (!member.current->revoking.empty())
    timers_.set_if_absent(Timer::kRevocation, group.id(), *member.id,
                          now + from_ms(member.metadata->rebalance_timeout_ms));
  if (const Instant end = group.memory().initial_delay_ends; end > now)
    timers_.set(Timer::kInitialDelay, group.id(), {}, end);
}

Effects StreamsKind::expire(Moment now) {
  Effects out;
  const auto due = timers_.take_due(now.now);
  const StreamsGroup* group = due ? groups_.find<StreamsGroup>(due->group) : nullptr;
  if (!group) return out;
  StreamsDraft draft(*group);
  if (due->timer == Timer::kInitialDelay)
    end_initial_delay(draft, now);
  else
    expire_member(draft, *due, now.now);
  draft.finish(out);
  return out;
}

// If the topics are not ready, or have changed, the next heartbeat computes the assignment.
void StreamsKind::end_initial_delay(StreamsDraft& draft, Moment now) {
  const StreamsGroup& group = draft.group();
  if (group.state() != State::kAssigning) return;
  const CachedLayout& topics = cluster_.layout_of(group);
  if (topics.layout && topics.topics_hash == group.metadata().topics_hash)
    refresh_target(draft, *topics.layout, cluster_.settings_of(group.id()), now);
}

void StreamsKind::expire_member(StreamsDraft& draft, const MemberTimers<Timer>::Key& due, Instant now) {
  const Member* member = draft.group().member(due.member);
  if (!member) {
    draft.group().memory().reported.erase(due.member);  // left by a join that could not be stored
    return;
  }
  if (due.timer == Timer::kRevocation && member->current->revoking.empty()) return;
  timers_.set(due.timer, due.group, due.member, now + kExpiryRetry);  // SK1: the removal may not be stored
  draft.remove_member(due.member,
                      due.timer == Timer::kSession
                          ? fmt::format("sent no heartbeat within its session timeout of {} ms",
                                        cluster_.session_timeout_ms(due.group))
                          : fmt::format("did not revoke its tasks within its rebalance timeout of {} ms",
                                        member->metadata->rebalance_timeout_ms));
}

// ---- descriptions

DescribedGroup StreamsKind::describe(std::string_view group_id, bool with_description, Arena& arena) {
  const auto found = find(group_id);
  if (!found) return {static_cast<int16_t>(found.error().code), arena.keep(found.error().message), group_id};
  const StreamsGroup& group = **found;
  const TopicLayout* ready = nullptr;
  if (group.topology())
    if (const auto& layout = cluster_.layout_of(group).layout; layout && !layout->problem) ready = &*layout;
  DescribedGroup out = describe_group(group, ready, arena);
  if (with_description) descriptions_.attach(out, arena);
  return out;
}

Status StreamsKind::update_description(const DescriptionUpdate& update) {
  TRY_ASSIGN(const StreamsGroup* group, find(update.group_id));
  if (!group->member(update.member_id))
    return fail(ErrorCode::kUnknownMemberId, "The group has no such member.");
  if (!group->topology() || group->topology()->epoch() != update.topology_epoch)
    return invalid_request(
        fmt::format("The group's topology does not have epoch {}.", update.topology_epoch));
  return descriptions_.store(update);
}

}  // namespace moldau::streams
