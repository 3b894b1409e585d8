// The steps of a reassignment that one record performs, numbered as in docs/internals/controller.md#reassignment. Pure.
//
// The last record of a move does several steps at once. Each is listed with the partition as that step alone would leave it.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "controller/status/transition_ring.h"

namespace moldau {

struct ReassignmentStep {
  std::optional<int> number;  // none: the initial state, or a cancellation
  std::string action;
  ReplicaList replicas;
  BrokerId leader;
  ReplicaList isr;
};

// Empty if the transition is no part of a reassignment.
std::vector<ReassignmentStep> reassignment_steps(const Transition& transition);

}  // namespace moldau
