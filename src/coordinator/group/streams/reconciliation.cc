#include "coordinator/group/streams/reconciliation.h"

#include <algorithm>

namespace moldau::streams {
namespace {

bool may_still_own(const std::optional<Tasks>& owned, const Tasks& revoking) {
  return std::ranges::any_of(revoking, [&](const auto& entry) {
    return !owned || has_copy(*owned, entry.first, entry.second.role);
  });
}

void keep_or_revoke(const Tasks& assigned, const Tasks& target, CurrentAssignment& next) {
  for (const auto& [task, copy] : assigned) {
    const auto wanted = target.find(task);
    if (wanted == target.end()) {
      next.revoking.emplace(task, copy);
    } else if (wanted->second.role == Role::kActive) {
      next.assigned.emplace(task, copy);  // a standby task follows its changelog until it is promoted
    } else {
      next.assigned.emplace(task, wanted->second);
      if (copy.role == Role::kActive) next.revoking.emplace(task, copy);
    }
  }
}

void grant_free_tasks(const StreamsGroup& group, const Member& member, CurrentAssignment& next) {
  for (const auto& [task, wanted] : group.target(*member.id)) {
    if (has_copy(next.assigned, task, wanted.role)) continue;
    if (group.is_taken(task, wanted.role, member))
      next.state = MemberState::kUnreleasedTasks;
    else
      next.assigned[task] = {wanted.role, wanted.role == Role::kActive ? next.epoch : 0};
  }
}

}  // namespace

std::optional<CurrentAssignment> reconcile(const StreamsGroup& group, const Member& member,
                                           const std::optional<Tasks>& owned) {
  const CurrentAssignment& current = *member.current;
  if (current.has_reached(group.assignment_epoch()) || may_still_own(owned, current.revoking))
    return std::nullopt;
  CurrentAssignment next{current.epoch, current.previous_epoch};
  keep_or_revoke(current.assigned, group.target(*member.id), next);
  if (may_still_own(owned, next.revoking)) {
    next.state = MemberState::kUnrevokedTasks;
    // The new epoch fences late commits for the tasks that it has just given up.
    if (current.state == MemberState::kUnrevokedTasks && current.epoch < group.assignment_epoch())
      ++next.epoch;
  } else {
    next.revoking.clear();
    next.epoch = group.assignment_epoch();
    grant_free_tasks(group, member, next);
  }
  if (next == current) return std::nullopt;
  next.previous_epoch = current.epoch;
  return next;
}

}  // namespace moldau::streams
