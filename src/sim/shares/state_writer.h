// StateWriter: plays the group coordinator and the successive partition leaders of one key that no real group uses. It
// initializes, writes and reads the key's state, also with stale epochs, and reports to a ShareStateLedger.
// Owner: one lane of a client node.
#pragma once
#include "sim/history/share_state_ledger.h"
#include "sim/shares/queue_context.h"

namespace moldau::sim {

class StateWriter {
 public:
  // Starts at once. After `steps` requests the key is idle, and only snapshots keep it from being pruned.
  StateWriter(const QueueContext& queue, std::string group, int64_t steps);

  // It stops once the queue is calm and it has read the state one more time.
  bool stopped() const { return stopped_; }
  ErrorCode last_read_error() const { return last_read_error_; }
  const ShareStateLedger& ledger() const { return ledger_; }

 private:
  void step_later();
  void initialize();
  void read();
  ShareState draw_update();
  void write(const ShareState& update);

  const QueueContext& queue_;
  const SharePartitionKey key_;
  RoutingClient client_;
  ShareStateLedger ledger_;
  int64_t steps_left_;
  int32_t state_epoch_ = 0;
  int32_t leader_epoch_ = 0;
  int16_t delivery_count_ = 0;
  ErrorCode last_read_error_ = ErrorCode::kNone;
  bool stopped_ = false;
};

}  // namespace moldau::sim
