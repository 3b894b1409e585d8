// HostedStates: a StateShard as a shard of the coordinator runtime. It appends the plans' records, and keeps the log short: it
// writes new snapshots of idle share partitions, and deletes the records below the oldest snapshot.
//
// Invariants
//   IdleHasNoTimer  Once the log has only one snapshot for each share partition, the shard has no deadline.
//
// Owner: the partition's lane.
#pragma once
#include <memory>
#include <set>

#include "coordinator/runtime/shard.h"
#include "coordinator/share/state_shard.h"

namespace moldau::share_state {

struct SnapshotOptions {
  int32_t updates_per_snapshot = 500;
  Duration cold_interval = std::chrono::minutes(5);
  Duration prune_interval = std::chrono::minutes(5);
};

// Of one lane.
struct alignas(64) StateCounts {
  int64_t partitions = 0;
  int64_t writes = 0;
  int64_t fenced = 0;
  int64_t prunes = 0;
  int64_t client_retries = 0;
  int64_t client_timeouts = 0;
};

class HostedStates final : public Shard {
 public:
  HostedStates(const SnapshotOptions& options, StateCounts& counts, PartitionId partition)
      : partition_(partition), options_(options), counts_(counts), shard_(options.updates_per_snapshot) {}

  void execute(ShardOperation& operation, ShareStateAction action, const SharePartitionKey& key,
               const ShareState& given, ShardReply<ShareState> reply);

  Status replay(Bytes key, std::optional<Bytes> value, Offset offset, ProducerId producer) override;
  // The topic has no transactions.
  void replay_end_transaction(ProducerId /*producer*/, bool /*committed*/) override {}
  void on_loaded(ShardOperation& operation, const ImageChange& change) override;
  void on_image(ShardOperation& operation, const ImageChange& change) override;
  std::optional<Instant> next_deadline() const override;
  void on_deadline(ShardOperation& operation) override;
  void on_unloaded() override;

 private:
  ErrorCode store(ShardOperation& operation, std::vector<CoordinatorRecord> records);
  void after_change(ShardOperation& operation);
  void restart_lost_positions(ShardOperation& operation);
  ErrorCode restart_if_position_lost(ShardOperation& operation, const SharePartitionKey& key);
  void remove_deleted_topics(ShardOperation& operation);
  void write_cold_snapshots(ShardOperation& operation);
  void prune(ShardOperation& operation);

  const PartitionId partition_;
  const SnapshotOptions options_;
  StateCounts& counts_;
  StateShard shard_;
  std::shared_ptr<const ClusterImage> image_;
  std::optional<Instant> removal_at_, cold_at_, prune_at_;
  Offset cold_before_{0};                             // the log end offset when cold_at_ was set
  std::optional<Offset> log_start_;                   // empty until a record is replayed
  std::map<SharePartitionKey, uint64_t> unsynced_;    // with the number of their latest request
  std::set<SharePartitionKey> maybe_lost_positions_;  // the log may have lost their first position
  uint64_t sync_requests_ = 0;
  bool pruning_ = false;
  int64_t counted_partitions_ = 0;  // this shard's part of counts_.partitions
};

}  // namespace moldau::share_state
