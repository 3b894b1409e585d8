// QueueWorker: an application with a share consumer. Until the queue is calm it also stalls for longer than its locks and its
// membership last, and leaves or crashes and starts again with a new member id.
// Owner: one lane of a client node.
#pragma once
#include "sim/shares/queue_session.h"

namespace moldau::sim {

class QueueWorker {
 public:
  QueueWorker(QueueContext& queue, std::string name);

  // Also after it has stopped.
  void start();
  // It closes its sessions and leaves the group.
  void stop() { stopping_ = true; }
  bool stopped() const { return member_.empty(); }

 private:
  void begin_run();
  void step_later();
  void step();
  void heartbeat();
  void poll();
  void leave();
  void end_run();

  QueueContext& queue_;
  const std::string name_;
  RoutingClient client_;
  int runs_ = 0;
  std::string member_;
  int32_t epoch_ = 0;
  bool sends_subscription_ = true;
  Instant next_heartbeat_;
  std::set<int32_t> assigned_;
  std::map<std::string, QueueSession> sessions_;  // by host
  bool stopping_ = false;
};

}  // namespace moldau::sim
