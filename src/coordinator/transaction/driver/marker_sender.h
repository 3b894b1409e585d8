// MarkerSender: gets the markers of decided transactions into their partitions, with WriteTxnMarkers. It retries each partition
// until its leader acknowledges the marker or knows a later producer epoch, the topic is deleted, or the shard that sent it is unloaded.
// Owner: one lane.
#pragma once
#include <deque>

#include "coordinator/runtime/leader_channel.h"
#include "coordinator/transaction/driver/kept_markers.h"
#include "coordinator/transaction/transaction_counts.h"
#include "ports/transactions.h"

namespace moldau {

struct PendingMarker {
  struct Transaction {
    TransactionMarker marker;
    io::Lifetime::Watch sender;
    size_t missing = 0;  // partitions
    std::move_only_function<void(bool outdated)> done;
    bool outdated = false;  // a partition knows a later epoch of the producer
  };
  std::shared_ptr<Transaction> transaction;
  NamedPartition partition;
  int failures = 0;
};

class MarkerSender final : public LeaderChannel<PendingMarker> {
 public:
  MarkerSender(const ChannelParts& parts, ports::TransactionsPort& local, const KeptMarkers& kept,
               metrics::TransactionCounts& counts);

  // `done` runs once all partitions have the marker, unless `sender` ends first. Without partitions it runs at once.
  void deliver(const TransactionMarker& marker, const std::vector<NamedPartition>& partitions,
               io::Lifetime::Watch sender, std::move_only_function<void(bool outdated)> done);

 private:
  std::expected<ItemDestination, ErrorCode> destination_of(const PendingMarker& item) const override;
  std::vector<PendingMarker> take(std::deque<PendingMarker>& queue) const override;
  void send(ports::Peer* peer, const std::vector<PendingMarker>& items, ErrorsDone done) override;
  void on_result(PendingMarker item, ErrorCode error) override;

  ports::TransactionsPort& local_;  // gets the items for this broker
  const KeptMarkers& kept_;
  metrics::TransactionCounts& counts_;
};

}  // namespace moldau
