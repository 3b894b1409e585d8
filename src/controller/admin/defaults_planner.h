// The change between Apache Kafka's defaults and Moldau's. Pure. See docs/internals/defaults.md.
//
// Invariants
//   D1  Moldau's defaults begin only when every registered broker and voter accepts them. A node that goes back to an older
//       release ends only that of the min ISR
//   D2  the min ISR follows the replicas only while no node's file sets one, so all nodes agree on it
//   D3  the change raises no min ISR that would stop a partition which takes writes
//   D4  a partition whose ISR reaches a lowered min ISR loses its ELR first (M1 of min_isr_changes.h)
#pragma once
#include <span>
#include <string>

#include "controller/state/controller_view.h"

namespace moldau {

struct DefaultsOutcome {
  std::string text;  // what is in force after the plan, and why; for the log
};

// No records if nothing changes.
Plan<DefaultsOutcome> plan_defaults(const ControllerView& view, std::span<const BrokerId> voters);

}  // namespace moldau
