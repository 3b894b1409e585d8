#include "coordinator/group/streams/reconciliation.h"

#include <algorithm>

namespace moldau::streams {
namespace {

// A member that has not yet followed a change of role reports its copy in the earlier role. So a task that leaves the member
// is released only when no copy is reported. One that stays in another role is released when the old role is not reported.
bool may_still_own(const std::optional<Tasks>& owned, const CurrentAssignment& assignment) {
  return std::ranges::any_of(assignment.revoking, [&](const auto& entry) {
    const auto& [task, copy] = entry;
    if (!owned) return true;
    return assignment.assigned.contains(task) ? has_copy(*owned, task, copy.role) : owned->contains(task);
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
  if (current.has_reached(group.assignment_epoch()) || may_still_own(owned, current)) return std::nullopt;
  CurrentAssignment next{current.epoch, current.previous_epoch};
  keep_or_revoke(current.assigned, group.target(*member.id), next);
  if (may_still_own(owned, next)) {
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
