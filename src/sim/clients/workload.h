// Workload: the clients and the checks of one feature, which a run of a whole cluster takes through its phases.
// Owner: one lane of a client node; finish() runs between two events of the world.
#pragma once
#include <string>

#include "sim/clients/client_world.h"

namespace moldau::sim {

// In the liveness phase, `count` must rise by `increase`.
struct ProgressGoal {
  std::string client;
  int64_t increase = 1;
  std::function<int64_t()> count;
  bool needs_broker_links = false;  // only if all live brokers can reach each other
};

class Workload {
 public:
  virtual ~Workload() = default;

  virtual void start() = 0;
  virtual void begin_faults() {}  // from now on it may crash nodes and damage them
  virtual void calm_down() {}     // the faults end, and so must its own
  virtual std::vector<ProgressGoal> progress_goals() const = 0;
  // After all faults have healed. Waits for the final state, and reports the violations.
  virtual void finish(const RunUntil& run_until) = 0;
};

}  // namespace moldau::sim
