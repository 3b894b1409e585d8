// Tasks: the units of work of a streams group (KIP-1071), and their form in messages and records.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace moldau::streams {

// A task processes the partition with this index of each input topic of its subtopology.
struct TaskId {
  std::string subtopology;
  int32_t partition = 0;
  auto operator<=>(const TaskId&) const = default;
};

// No assignor plans warm-up tasks, but records and requests can have them.
enum class Role : uint8_t { kActive, kStandby, kWarmup };

struct TaskCopy {
  Role role = Role::kActive;
  int32_t epoch = 0;  // of an assigned active task: the member epoch since which the member has it
  bool operator==(const TaskCopy&) const = default;
};

using Tasks = std::map<TaskId, TaskCopy>;
// The sum of the changelog offsets of a task's local state.
using TaskOffsets = std::map<TaskId, int64_t>;

inline bool has_copy(const Tasks& tasks, const TaskId& task, Role role) {
  const auto at = tasks.find(task);
  return at != tasks.end() && at->second.role == role;
}

// `Ids` is the TaskIds of a message. The result points into `tasks`.
template <class Ids>
std::vector<Ids> task_ids(const Tasks& tasks, Role role) {
  std::vector<Ids> out;
  for (const auto& [task, copy] : tasks) {
    if (copy.role != role) continue;
    if (out.empty() || out.back().subtopology_id != task.subtopology)
      out.emplace_back().subtopology_id = task.subtopology;
    out.back().partitions.push_back(task.partition);
  }
  return out;
}

// A task that is in several lists gets the role of the first.
template <class Ids>
Tasks tasks_from(const std::vector<Ids>& active, const std::vector<Ids>& standby,
                 const std::vector<Ids>& warmup) {
  Tasks out;
  const auto add = [&out](const std::vector<Ids>& list, Role role) {
    for (const Ids& ids : list)
      for (const int32_t partition : ids.partitions)
        out.emplace(TaskId{std::string(ids.subtopology_id), partition}, TaskCopy{role});
  };
  add(active, Role::kActive);
  add(standby, Role::kStandby);
  add(warmup, Role::kWarmup);
  return out;
}

}  // namespace moldau::streams
