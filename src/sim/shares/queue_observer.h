// QueueObserver: reports to the ledgers what the cluster has stored: the records, the dead letters and the group's delivery state.
// Owner: one lane of a client node.
#pragma once
#include <deque>

#include "sim/clients/partition_tail.h"
#include "sim/shares/queue_context.h"

namespace moldau::sim {

class QueueObserver {
 public:
  explicit QueueObserver(QueueContext& queue) : queue_(queue), client_(queue.machine) {}

  // Once the topic exists.
  void start();
  // The offset up to which it has read the partition.
  int64_t position(int32_t partition) const;
  bool has_read_all() const;
  // After a reset of the offsets: ignores the response that may be on its way.
  void discard_pending_state() { discards_ = true; }

 private:
  void read_next_state();
  void on_state(ErrorCode error, const ShareState& state);
  void on_dead_letter(const RecordView& letter);

  QueueContext& queue_;
  RoutingClient client_;
  std::deque<PartitionTail> partitions_;
  std::optional<PartitionTail> dead_letters_;
  SharePartitionKey key_;  // of the request in flight
  int32_t reads_ = 0;
  bool discards_ = false;
};

}  // namespace moldau::sim
