#include "coordinator/group/classic/classic_rebalancer.h"

#include <algorithm>
#include <utility>

#include "coordinator/group/classic/group_replies.h"

namespace moldau {
namespace {

// A client may send a rebalance timeout of 0 or less. A timer that is set again with it would spin.
constexpr int32_t kMinJoinRetryMs = 100;

}  // namespace

void ClassicRebalancer::rebalance_or_complete(ClassicGroup& group, std::string_view cause, Moment now,
                                              Effects& out) {
  if (group.is(GroupState::kPreparingRebalance)) return maybe_complete_join(group, now, out);
  prepare_rebalance(group, cause, now, out);
}

void ClassicRebalancer::prepare_rebalance(ClassicGroup& group, std::string_view cause, Moment now,
                                          Effects& out) {
  out.events.push_back(classic_rebalance_started(group, group.generation(), cause));
  // Those who wait for an assignment of the old generation have to join again.
  if (group.is(GroupState::kCompletingRebalance)) {
    for (const auto& [id, member] : group.members()) group.set_assignment(id, {});
    answer_syncs(group, ErrorCode::kRebalanceInProgress, now, out);
  }
  group.pending_syncs().clear();
  timers_.cancel(Timer::kSync, group.id(), {});

  const bool initial = group.is(GroupState::kEmpty);
  group.move_to(GroupState::kPreparingRebalance, now.wall_ms);
  if (initial) {
    // The first member of a group is seldom its only one: others get the time to come.
    group.initial_delay_ms = initial_delay_ms_;
    group.initial_remaining_ms = std::max(group.rebalance_timeout_ms() - initial_delay_ms_, 0);
    expect(Timer::kInitialJoin, group, group.initial_delay_ms, now);
  } else if (group.all_joined()) {
    complete_join(group, now, out);
  } else {
    expect(Timer::kJoin, group, group.rebalance_timeout_ms(), now);
  }
}

void ClassicRebalancer::extend_initial_rebalance(ClassicGroup& group, Moment now, Effects& out) {
  if (!group.member_was_added || group.initial_remaining_ms == 0) return complete_join(group, now, out);
  group.member_was_added = false;
  const int32_t delay = std::min(initial_delay_ms_, group.initial_remaining_ms);
  group.initial_remaining_ms = std::max(group.initial_remaining_ms - group.initial_delay_ms, 0);
  group.initial_delay_ms = delay;
  expect(Timer::kInitialJoin, group, delay, now);
}

void ClassicRebalancer::maybe_complete_join(ClassicGroup& group, Moment now, Effects& out) {
  // An initial rebalance takes its time, whoever has joined.
  if (!group.is(GroupState::kPreparingRebalance) || group.previous_state() == GroupState::kEmpty) return;
  if (group.all_joined()) complete_join(group, now, out);
}

// Dynamic members that haven't joined by now are gone; static ones stay until their session ends.
void ClassicRebalancer::remove_absent(ClassicGroup& group, Effects& out) {
  std::vector<std::string> absent;
  for (const auto& [id, member] : group.members())
    if (!member.awaiting_join && !member.instance_id) absent.push_back(id);
  if (absent.empty()) return;
  const std::string action = "did not rejoin within the rebalance timeout of " +
                             std::to_string(group.rebalance_timeout_ms()) + " ms";
  out.events.push_back(members_removed(group, group.generation(),
                                       group.member(absent.front())->cause(action, {}, absent.size())));
  for (const std::string& id : absent) {
    forget_heartbeat(group, id);
    group.remove(id);
  }
}

void ClassicRebalancer::complete_join(ClassicGroup& group, Moment now, Effects& out) {
  timers_.cancel({Timer::kJoin, Timer::kInitialJoin}, group.id(), {});
  if (!group.is(GroupState::kPreparingRebalance)) return;
  remove_absent(group, out);
  if (!group.elect_joined_leader() && group.size() > 0) {
    // Only silent static members are left: their sessions have to end first, or one of them comes back.
    return expect(Timer::kJoin, group, std::max(group.rebalance_timeout_ms(), kMinJoinRetryMs), now);
  }
  group.begin_generation(now.wall_ms);
  if (group.is(GroupState::kEmpty)) {
    out.records.push_back(group_record(group.id(), group.to_record({})));
    out.events.push_back(classic_rebalance_completed(group, group.generation(), {}, {}));
    return;
  }
  std::vector<std::string> ids;
  for (const auto& [id, member] : group.members()) ids.push_back(id);
  for (const std::string& id : ids) {
    ClassicMember& member = *group.member(id);
    if (const auto call = group.take_join(member))
      out.joins.push_back(join_answer(*call, group, id, group.is_leader(id)));
    expect_heartbeat(group, id, member.session_timeout_ms, now);
    member.is_new = false;
    group.pending_syncs().insert(id);
  }
  expect(Timer::kSync, group, group.rebalance_timeout_ms(), now);
}

// Members that have joined, and then don't ask for their assignment, keep their partitions from being consumed.
void ClassicRebalancer::remove_unsynced(ClassicGroup& group, Moment now, Effects& out) {
  if (!group.is(GroupState::kCompletingRebalance) && !group.is(GroupState::kStable)) return;
  const std::vector<std::string> silent(group.pending_syncs().begin(), group.pending_syncs().end());
  if (silent.empty()) return;
  // A static member that came back under a new id leaves its old id here.
  constexpr std::string_view kAction = "sent no SyncGroup within the rebalance timeout";
  const ClassicMember* first = group.member(silent.front());
  const std::string cause =
      first ? first->cause(kAction, {}, silent.size()) : "a replaced static member " + std::string(kAction);
  for (const std::string& id : silent) {
    forget_heartbeat(group, id);
    group.remove(id);
  }
  prepare_rebalance(group, cause, now, out);
}

void ClassicRebalancer::expire_member(ClassicGroup& group, const std::string& member_id, Moment now,
                                      Effects& out) {
  if (group.is_pending(member_id)) {
    group.remove(member_id);
    if (group.is(GroupState::kPreparingRebalance) && group.all_joined()) complete_join(group, now, out);
    return;
  }
  const ClassicMember* member = group.member(member_id);
  if (!member) return;
  // Who waits for an answer can't heartbeat; a new member that waits may have gone long ago.
  if (!member->is_new && (member->awaiting_join || member->awaiting_sync)) return;
  const std::string cause =
      member->cause(member->is_new ? "timed out waiting for its first JoinGroup response"
                                   : "sent no heartbeat within its session timeout of " +
                                         std::to_string(member->session_timeout_ms) + " ms",
                    {});
  answer_and_remove(group, member_id, out);
  if (!group.is(GroupState::kPreparingRebalance)) return rebalance_or_complete(group, cause, now, out);
  out.events.push_back(members_removed(group, group.generation(), cause));
  if (group.all_joined()) complete_join(group, now, out);
}

void ClassicRebalancer::answer_and_remove(ClassicGroup& group, const std::string& member_id, Effects& out) {
  ClassicMember& member = *group.member(member_id);
  if (const auto call = group.take_join(member))
    out.joins.push_back(join_error(*call, "", ErrorCode::kUnknownMemberId));
  if (const auto call = std::exchange(member.awaiting_sync, std::nullopt))
    out.syncs.push_back(sync_error(*call, ErrorCode::kUnknownMemberId));
  forget_heartbeat(group, member_id);
  group.remove(member_id);
}

void ClassicRebalancer::synced(ClassicGroup& group, const std::string& member_id) {
  group.pending_syncs().erase(member_id);
  if (group.pending_syncs().empty()) timers_.cancel(Timer::kSync, group.id(), {});
}

// Everybody who waits for an assignment gets it, or the error.
void ClassicRebalancer::answer_syncs(ClassicGroup& group, ErrorCode error, Moment now, Effects& out) {
  for (const auto& [id, m] : group.members()) {
    ClassicMember& member = *group.member(id);
    const auto call = std::exchange(member.awaiting_sync, std::nullopt);
    if (!call) continue;
    out.syncs.push_back(error == ErrorCode::kNone ? sync_answer(*call, group, member)
                                                  : sync_error(*call, error));
    // Its session may have run out while it waited.
    expect_heartbeat(group, id, member.session_timeout_ms, now);
  }
}

Effects ClassicRebalancer::expire(GroupMap& groups, Moment now) {
  Effects out;
  const auto due = timers_.take_due(now.now);
  ClassicGroup* group = due ? groups.find<ClassicGroup>(due->group) : nullptr;
  if (!group) return out;  // deleted meanwhile
  switch (due->timer) {
    case Timer::kHeartbeat: expire_member(*group, due->member, now, out); break;
    case Timer::kInitialJoin: extend_initial_rebalance(*group, now, out); break;
    case Timer::kJoin: complete_join(*group, now, out); break;
    case Timer::kSync: remove_unsynced(*group, now, out); break;
  }
  return out;
}

}  // namespace moldau
