// QueueProducer: writes small batches to the share group's topic, plainly or in transactions of which it aborts some. It never
// repeats a batch, because the checks take the records from the log.
// Owner: one lane of a client node.
#pragma once
#include "base/transaction.h"
#include "sim/shares/queue_context.h"

namespace moldau::sim {

class QueueProducer {
 public:
  QueueProducer(const QueueContext& queue, bool transactional);

  void start();
  // It stops once the queue is calm, and leaves no transaction open.
  bool stopped() const { return stopped_; }

 private:
  void begin(ProducerIdAndEpoch producer);
  void produce();
  void end_transaction();
  void restart_later();

  const QueueContext& queue_;
  const bool transactional_;
  const Destination coordinator_{Destination::Kind::kTransaction, "job-producer"};
  RoutingClient client_;
  ProducerIdAndEpoch producer_;
  std::map<int32_t, int32_t> sequences_;  // by partition
  std::string batch_;
  bool stopped_ = false;
};

}  // namespace moldau::sim
