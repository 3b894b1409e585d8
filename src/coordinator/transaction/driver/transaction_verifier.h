// TransactionVerifier: asks a transaction's coordinator whether a partition belongs to the transaction, or has it added there
// (KIP-890). A leader needs this before the first write of each transaction.
// Owner: one lane.
#pragma once
#include <deque>

#include "coordinator/runtime/leader_channel.h"
#include "coordinator/transaction/transaction_counts.h"
#include "ports/transactions.h"

namespace moldau {

struct PendingVerification {
  TransactionalWriter writer;
  NamedPartition partition;
  Instant retry_until;
  std::move_only_function<void(ErrorCode)> done;
};

class TransactionVerifier final : public LeaderChannel<PendingVerification> {
 public:
  struct Backoff {
    Duration interval;  // add.partitions.to.txn.retry.backoff.ms
    Duration total;     // add.partitions.to.txn.retry.backoff.max.ms
  };
  TransactionVerifier(const ChannelParts& parts, ports::TransactionsPort& local,
                      metrics::TransactionCounts& counts, Backoff backoff);

  // `done` runs in a later task. It gets the coordinator's code, with INVALID_PRODUCER_EPOCH for PRODUCER_FENCED, or
  // COORDINATOR_NOT_AVAILABLE or NETWORK_EXCEPTION.
  void verify(TransactionalWriter writer, NamedPartition partition,
              std::move_only_function<void(ErrorCode)> done);

 private:
  std::expected<ItemDestination, ErrorCode> destination_of(const PendingVerification& item) const override;
  std::vector<PendingVerification> take(std::deque<PendingVerification>& queue) const override;
  void send(ports::Peer* peer, const std::vector<PendingVerification>& items, ErrorsDone done) override;
  void on_result(PendingVerification item, ErrorCode error) override;

  ports::TransactionsPort& local_;  // gets the items for this broker
  metrics::TransactionCounts& counts_;
  const Backoff backoff_;
};

}  // namespace moldau
