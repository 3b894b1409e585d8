// TransactionalProducer: runs transactions that write one record to each partition of kTransactionTopic and commit their number as
// a group's offset. It commits most, aborts some, and abandons a few. It also sends batches after the end of their transaction, as a
// slow network would.
// Owner: one lane of a client node.
#pragma once
#include "base/transaction.h"
#include "sim/clients/routing_client.h"
#include "sim/history/transaction_ledger.h"

namespace moldau::sim {

inline constexpr std::string_view kTransactionTopic = "transactions";
inline constexpr std::string_view kTransactionGroup = "transactional-group";

struct TransactionalProducerOptions {
  int32_t index = 0;        // also the partition whose offset it commits
  bool bumps_epoch = true;  // it uses the requests of transaction.version 2
  bool ends_open = false;   // it leaves its last transaction to the timeout
};

class TransactionalProducer {
 public:
  TransactionalProducer(const ClientWorld& world, TransactionLedger& ledger,
                        TransactionalProducerOptions options);

  void start() { init(); }
  // It first has to commit one more transaction.
  void stop() { asked_to_stop_ = true; }
  int64_t committed() const { return committed_; }
  bool stopped() const { return stopped_; }

 private:
  using Step = void (TransactionalProducer::*)();

  void init();
  void begin();
  void add_partitions();
  void add_group();
  void produce();
  void commit_offset();
  void decide();
  void end();
  void on_end_failed(std::optional<int16_t> error);
  void send_late_batch(ProducerIdAndEpoch ended, int32_t sequence);
  void send_batch(int32_t partition, std::function<void(std::optional<int16_t>)> done);
  // Continues with `next` after a success, repeats `again` after a retriable error, and otherwise starts again with init().
  void proceed(std::optional<int16_t> error, Step again, Step next);
  void after_batch();

  const ClientWorld& world_;
  TransactionLedger& ledger_;
  const TransactionalProducerOptions options_;
  const std::string id_;
  const Destination coordinator_;
  RoutingClient client_;
  ProducerIdAndEpoch producer_;
  int32_t number_ = 0;     // of the transaction
  int32_t sequence_ = 0;   // of its batches
  int32_t partition_ = 0;  // that gets the next batch
  std::string batch_;
  bool commits_ = false;
  int64_t committed_ = 0;  // transactions
  int end_attempts_ = 0;
  bool asked_to_stop_ = false;
  bool stopping_ = false;
  bool stopped_ = false;
};

}  // namespace moldau::sim
