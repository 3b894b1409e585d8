// Healer: runs the passes of automatic healing (controller/healing/planner.h) after changes of the metadata or of disk usage,
// and at the planner's deadlines. Otherwise it has no timer. Ends with the term. Owner: the control lane.
#pragma once
#include "controller/healing/memory.h"
#include "controller/status/healing_status.h"
#include "io/runtime.h"

namespace moldau {

class ControllerTerm;

class Healer {
 public:
  Healer(ControllerTerm& term, io::Runtime& runtime) : term_(term), runtime_(runtime) {}

  void start();
  void stop();
  // Schedules a pass, unless healing is off, has nothing to clean up, and no topic can grow.
  void wake();
  void note_broker(BrokerId id, const BrokerRegistration* before, const BrokerRegistration* after);
  // Call it before the session takes the new values.
  void note_disks(const protocol::BrokerHeartbeatRequest& heartbeat);

  const HealingStatus& status() const { return status_; }

 private:
  void run_pass();

  ControllerTerm& term_;
  io::Runtime& runtime_;
  healing::Memory memory_;
  HealingStatus status_;
  bool running_ = false;
  bool scheduled_ = false;
  Instant earliest_pass_{};
  io::Timer pass_timer_, deadline_timer_;
};

}  // namespace moldau
