// The sticky task assignor of streams groups.
//
// Invariants
//   TA1  each task is active on exactly one member. The members' numbers of them differ by at most one if a member has no task, or
//        has no active one and none has failed. Otherwise a stateful task that has a copy does not go to a member without its state
//   TA2  a stateful task has min(standby_replicas, processes - 1) standby copies
//   TA3  no process has two copies of a task
// Within these, a task stays where it is, or goes to a member that has its state.
#pragma once
#include "coordinator/group/streams/tasks.h"
#include "coordinator/group/streams/topic_layout.h"

namespace moldau::streams {

inline constexpr std::string_view kStickyAssignor = "sticky";
// With more combinations of tag values than this, tags are ignored. It bounds the time for each standby task.
inline constexpr size_t kMaxZones = 256;

// A null pointer means an empty map.
struct AssignorMember {
  std::string_view process;
  std::vector<std::string_view> zone;  // its value of each tag across which the copies of a task are spread
  const Tasks* assigned = nullptr;
  const Tasks* target = nullptr;  // the previous one
  const TaskOffsets* offsets = nullptr;
};

// The result is in the order of `members`.
std::vector<Tasks> assign_tasks(const TaskRanges& tasks, const std::vector<AssignorMember>& members,
                                int32_t standby_replicas);

}  // namespace moldau::streams
