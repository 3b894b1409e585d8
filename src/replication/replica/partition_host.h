// PartitionHost: what the partitions of a lane share. Owner: the lane. They hold it: a partition may outlive its lane's
// table by a work in the pool.
#pragma once
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "base/transaction.h"
#include "io/blocking_pool.h"
#include "io/lost_time_watch.h"
#include "io/reserve/reserving_file_system.h"
#include "log/log.h"
#include "ports/damage.h"
#include "ports/remote_logs.h"
#include "ports/traffic.h"
#include "replication/broker_view.h"
#include "replication/leader.h"
#include "replication/replica/compared_clock.h"
#include "replication/replica/delayed_removals.h"
#include "replication/replica/leader_lease.h"
#include "replication/replica/replication_quota.h"
#include "replication/waits/append_queue.h"

namespace moldau {

class DirectorySyncs;
class Partition;

struct PartitionHost {
  io::Lane& lane;
  io::BlockingPool& pool;  // for work that waits for no disk
  io::Logger& logger;
  BrokerId self;
  FileCache files;
  TailCache tail_cache{TailCache::kNodeBytes};
  BatchValidator validator{lane, pool};
  size_t queued_append_bytes = 0;  // of all AppendQueues
  DelayedRemovals removals{lane};
  // The pool for the disk work of a log directory; unset: `pool`.
  std::function<io::BlockingPool&(std::string_view log_directory)> directory_pool{};
  io::BlockingPool& pool_of(const Log& log) const {
    const std::string_view path = log.directory();
    return directory_pool ? directory_pool(path.substr(0, path.rfind('/'))) : pool;
  }
  // Unset, or null for a directory: each of its partitions flushes by itself.
  std::function<std::shared_ptr<DirectorySyncs>(std::string_view log_directory)> syncs_of{};
  std::map<Partition*, std::shared_ptr<Partition>> retiring{};  // until their last tasks have ended
  // A partition's log can't be written any more; called on the lane, perhaps more than once.
  std::function<void(const TopicPartition&, const Error&)> on_broken{};
  const io::ReservingFileSystem* reserves = nullptr;  // null: the disks have no reserve
  io::LostTimeWatch* lost_time = nullptr;             // null: the runtime cannot see stalls
  // There was no room for what it should have appended; called on the lane, each time.
  std::function<void(const TopicPartition&, const Error&)> on_no_room{};
  std::function<void(const TopicPartition&)> on_room{};  // with its first append after that
  std::atomic<uint64_t> news{0};      // counts changes of the partitions; the control lane reads it too
  metrics::ProduceTraffic traffic{};  // of all its partitions, those that are gone too

  // ---- damage
  std::set<TopicPartition> damaged{};
  ports::DamageSample damage_counts{};  // without ranges
  // A partition's damaged ranges have changed.
  std::function<void(const TopicPartition&)> on_damage{};
  // A follower cannot append what its leader has sent for this offset.
  std::function<void(const TopicPartition&, BrokerId leader, Offset)> on_bad_batch{};

  // ---- tiered storage; set before the first partition is added
  ports::RemoteLogs* remote_logs = nullptr;  // null: this broker has no store
  // A partition that is or was tiered has a new role, new options, a new log start offset or a segment to upload, or it retires.
  // The partition is in the middle of that change, so look at it in a later task.
  std::function<void(const TopicPartition&)> on_tier_event{};
  // A follower is short of disk space, and needs its leader to upload up to this offset.
  std::function<void(const TopicPartition&, BrokerId leader, Offset)> request_upload{};
  // follower.fetch.last.tiered.offset.enable. Any lane may use it.
  std::atomic<bool> start_at_pending_upload{false};

  // ---- with other brokers
  ComparedClock compared_clock{};
  WallMs expiry_ms() const { return compared_clock.expiry_ms(lane.clock().now(), lane.clock().wall_ms()); }
  WallMs stamp_ms() const { return compared_clock.stamp_ms(lane.clock().now(), lane.clock().wall_ms()); }
  std::shared_ptr<const BrokerView> brokers = std::make_shared<NoBrokers>();
  LeaderLease lease{};
  Duration fetch_wait = std::chrono::milliseconds(500);  // replica.fetch.wait.max.ms
  Duration max_lag = std::chrono::seconds(30);           // replica.lag.time.max.ms
  bool shutting_down = false;                            // leaders take their partitions to slack 0
  uint64_t isr_shrinks = 0, isr_expansions = 0;
  uint64_t forced_truncations = 0;  // Truncation::kForced
  // `replica` has records that the leader of that epoch must not lack.
  std::function<void(const TopicPartition&, LeaderEpoch, BrokerId replica)> on_conflict{};
  // Asks the controller for a change of the ISR; its answer comes to the partition's on_isr_answer.
  std::function<void(const TopicPartition&, IsrChange)> propose{};
  std::shared_ptr<ReplicationQuota> leader_quota{};  // of what followers fetch; null: none
  // Tries to write all checkpoint files; `done` on the lane, after PartitionCheckpoint::on_checkpoint has reported the outcome.
  std::function<void(io::Task done)> checkpoint{};
  // Asks the transaction's coordinator to confirm or add the partition. The callback runs on the lane, in a later task.
  std::function<void(TransactionalWriter, NamedPartition, std::move_only_function<void(ErrorCode)>)>
      verify_transaction{};
  // Makes the check of one batch. Unset: this process validates no schemas.
  std::function<std::shared_ptr<SchemaCheck>(std::shared_ptr<const SchemaRules>)> check_schemas{};
};

}  // namespace moldau
