// HangingTransactions: aborts the transactions of led partitions that no coordinator will end, because a marker or the coordinator's
// record is lost. They would block read_committed consumers, compaction and groups for ever. Owner: one lane.
//
// Invariants
//   IdleThroughout  a transaction is aborted only if it is unchanged, in one leader epoch, from the longest transaction timeout
//                   before the coordinators were asked until the task that appends its marker
#pragma once
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "coordinator/runtime/leader_channel.h"
#include "coordinator/runtime/shard_table.h"
#include "coordinator/transaction/owner_search.h"
#include "ports/transactions.h"
#include "replication/partition/partition_lane.h"

namespace moldau {

class HangingTransactions {
 public:
  struct Parts {
    ChannelParts channel;
    PartitionLane& partitions;
    ShardTable& group_shards;
    ports::TransactionsPort& local;
    int32_t max_timeout_ms;
  };
  explicit HangingTransactions(Parts parts);

  void on_image(std::shared_ptr<const ClusterImage> image);
  void close();

 private:
  struct Open {
    TopicPartition partition;
    LeaderEpoch leader_epoch;
    TransactionMarker abort;
    Offset first, last;
    WallMs last_seen_ms = 0;
    auto operator<=>(const Open&) const = default;
  };
  struct Round {
    std::vector<Open> idle;
    OwnerSearch search;
    size_t missing = 0;  // responses
    std::list<net::BrokerLink> links{};
  };

  static std::optional<Open> open_in(Partition& partition, ProducerId producer);
  void scan_later();
  void note_open(Partition& partition);
  void ask_coordinators();
  void ask(BrokerId broker);
  void on_response(const protocol::ListTransactionsResponse* response);
  void abort(const Open& open);

  const Parts p_;
  const Duration patience_;
  std::shared_ptr<const ClusterImage> image_;
  std::map<Open, Instant> unchanged_since_, last_scan_;
  std::unique_ptr<Round> round_;
  io::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
