#include "controller/status/reassignment_steps.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

namespace moldau {
namespace {

constexpr int kStepAssignBoth = 2, kStepJoinIsr = 4, kStepElect = 7, kStepLeaveIsr = 8,
              kStepAssignTarget = 10;

ReplicaList ids_not_in(const ReplicaList& all, const ReplicaList& excluded) {
  return all.where([&](int32_t id) { return !excluded.contains(BrokerId(id)); });
}

ReplicaList followed_by(const ReplicaList& first, const ReplicaList& second) {
  std::vector<int32_t> ids = first.to_vector();
  ids.insert(ids.end(), second.raw().begin(), second.raw().end());
  return ReplicaList(ids);
}

std::string ids_text(const ReplicaList& ids) {
  return fmt::format("{}", fmt::join(ids.raw(), ","));
}

bool is_moving(const PartitionShape& shape) {
  return !shape.adding.empty() || !shape.removing.empty();
}

ReassignmentStep step_to(std::optional<int> number, std::string action, const PartitionShape& shape) {
  return {number, std::move(action), shape.replicas, shape.leader, shape.isr};
}

// Steps 7 to 10, from `partition` on.
void add_completion(PartitionShape partition, const PartitionShape& after,
                    std::vector<ReassignmentStep>& steps) {
  if (std::exchange(partition.leader, after.leader) != after.leader && after.leader != kNoBroker)
    steps.push_back(step_to(kStepElect, fmt::format("elect {}", after.leader.value), partition));
  if (const ReplicaList leaving = ids_not_in(std::exchange(partition.isr, after.isr), after.isr);
      !leaving.empty())
    steps.push_back(
        step_to(kStepLeaveIsr, fmt::format("remove {} from the ISR", ids_text(leaving)), partition));
  const ReplicaList deleted =
      ids_not_in(partition.replicas, after.replicas).where([](int32_t id) { return id >= 0; });
  const std::string deletion = deleted.empty() ? "" : fmt::format("delete {}, and ", ids_text(deleted));
  steps.push_back(step_to(kStepAssignTarget, deletion + "assign only the target", after));
}

}  // namespace

std::vector<ReassignmentStep> reassignment_steps(const Transition& transition) {
  const PartitionShape& before = transition.before;
  const PartitionShape& after = transition.after;
  if (before.replicas.empty() || after.replicas.empty()) return {};  // a creation or a deletion
  const bool is_requested =
      transition.cause.operation == Operation::kReassignment && before.replicas != after.replicas;
  if (!is_moving(before) && !is_moving(after) && !is_requested) return {};

  std::vector<ReassignmentStep> steps;
  if (!is_moving(before)) steps.push_back(step_to(std::nullopt, "initial state", before));
  if (is_moving(after) && (before.adding != after.adding || before.removing != after.removing)) {
    const ReplicaList target = ids_not_in(after.replicas, after.removing);
    steps.push_back(step_to(kStepAssignBoth,
                            fmt::format("assign the target {} beside the old replicas", ids_text(target)),
                            after));
    return steps;
  }
  const bool has_target = ids_not_in(before.adding, after.replicas).empty() &&
                          ids_not_in(before.removing, after.replicas) == before.removing;
  if (!is_moving(after) && !has_target) return {step_to(std::nullopt, "cancel the reassignment", after)};

  PartitionShape joined = before;
  if (const ReplicaList joining = ids_not_in(after.isr, before.isr); !joining.empty()) {
    joined.isr = followed_by(before.isr, joining);
    steps.push_back(step_to(kStepJoinIsr, fmt::format("add {} to the ISR", ids_text(joining)),
                            is_moving(after) ? after : joined));
  }
  if (!is_moving(after)) add_completion(joined, after, steps);
  return steps;
}

}  // namespace moldau
