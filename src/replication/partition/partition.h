// Partition: one replica that this broker hosts: its log, and its part in the partition: leader, follower, or none.
// Owner: the partition's lane. It owns the classes of replication/replica, and makes the changes that concern several of them: a new
// role, a pause, retirement. Each of them refers only to those that are declared before it.
//
// Invariants
//   P1  only a leader appends what clients send; a follower appends only what was fetched in its leader epoch
//   P2  no client reads beyond the high watermark; a follower reads to the end of what the leader shows
//   P3  none of its own callbacks holds it; after retire(), its host holds it until its last task has ended
//   P4  while the log is being cut it is away: nothing is read or appended, nothing else begins, and a change of the part
//       waits (when_back)
//   P5  no wait for an offset outlasts a cut: other records may stand there afterwards
//   P6  what flush.messages wants durable counts towards no leader's high watermark before it is, also in a later epoch
//   P7  nothing is appended while the checkpoint files may name offsets beyond the log's end: after a crash, new records there
//       would count as durable and committed
//   P8  DeleteRecords is acknowledged, and a follower reports a log start offset, only when that is in the checkpoint
//   P9  while it is paused, the log's files neither change nor are read
//   P10 whatever changes a settled outcome of read() is reported to the watches, before a client can hear of it
//   P11 while damage is being replaced or skipped, the partition is paused and its log is away. It keeps its role: appends wait,
//       and fetches get NOT_LEADER_OR_FOLLOWER
#pragma once
#include <memory>
#include <optional>

#include "replication/replica/append_verifier.h"
#include "replication/replica/mirror_rules.h"
#include "replication/replica/partition_damage.h"
#include "replication/replica/partition_follower.h"
#include "replication/replica/partition_mirror.h"
#include "replication/replica/partition_reader.h"
#include "replication/replica/partition_tier.h"
#include "replication/replica/remote_continuation.h"

namespace moldau {

class Partition : public std::enable_shared_from_this<Partition> {
 public:
  using Identity = PartitionLog::Identity;

  Partition(std::shared_ptr<PartitionHost> host, Identity identity, const TopicOptions& options,
            std::unique_ptr<Log> log);

  PartitionRole& role() { return role_; }
  PartitionReader& reader() { return reader_; }
  PartitionWatches& watches() { return role_.watches(); }
  PartitionAppender& appender() { return appender_; }
  AppendVerifier& verifier() { return verifier_; }
  PartitionFollower& follower() { return follower_; }
  PartitionCheckpoint& checkpoint() { return checkpoint_; }
  PartitionMaintenance& maintenance() { return maintenance_; }
  PartitionDamage& damage() { return damage_; }
  PartitionTier& tier() { return tier_; }
  PartitionMirror& mirror() { return mirror_; }
  RemoteContinuation& continuation() { return continuation_; }

  const PartitionHost& host() const { return *host_; }
  const Identity& identity() const { return owner_.identity(); }
  Log& log() const { return owner_.log(); }
  io::BlockingPool& pool() const { return owner_.pool(); }  // of its log directory
  const TopicOptions& options() const { return owner_.options(); }
  bool has_log() const { return owner_.has_log(); }  // until take_log
  bool leads() const { return leader().has_value(); }
  const metrics::ProduceTraffic& traffic() const { return appender_.traffic(); }
  Offset high_watermark() const { return role_.high_watermark(); }
  const std::optional<Leader>& leader() const { return role_.leader(); }
  size_t waiting_acks() const { return role_.waiting_acks(); }
  int64_t held_removals() const { return role_.compaction().held(); }
  bool is_unfinished_copy() const { return moldau::is_unfinished_copy(owner_); }
  bool lacks_disk_space() const { return owner_.lacks_disk_space(); }

  // ---- what the metadata log says; with has_log() only, otherwise ask when_back() first
  // Begins to lead, or is elected again, or the partition has changed within the epoch. `known_high_watermark`: high_watermark()
  // or, of a log that was just opened, the checkpoint's.
  void lead(Leader::Term term, Offset known_high_watermark);
  // Somebody else leads, or nobody (kNoBroker). True if the leader epoch is a new one: fetching begins anew.
  bool follow(LeaderEpoch epoch, BrokerId leader, Offset known_high_watermark);
  // Call lead() or follow() next, in the same task and from the same metadata: a leader gets its min ISR only together with its
  // ISR. With one new and the other old, it could commit records that an eligible replica lacks.
  void set_options(const TopicOptions& options) { owner_.set_options(options); }
  // Runs the task once the log is not away: mostly at once.
  void when_back(io::Task task) { owner_.moving() ? task() : owner_.when_open(std::move(task)); }

  // ---- upkeep
  // Makes everything appended so far durable; `done` (may be empty) with the outcome. One at a time: calls
  // that come while one runs share the next, or get NOT_LEADER_OR_FOLLOWER if a cut comes first.
  void flush(LogOwner::Done done) { owner_.flush(std::move(done)); }
  void sync(LogOwner::Done done) { owner_.sync(std::move(done)); }  // the same for the records alone
  // P9, for a move to another log directory; needs has_log(). `idle` runs once no work is under way. The log stays on the lane
  // and the partition keeps its role. Fetches get no records, append_own is refused, and retirement waits. Appends and offset lookups are queued.
  // Callers hold back a follower's calls with when_resumed.
  void pause(io::Task idle);
  void resume();
  bool paused() const { return owner_.paused(); }
  void when_resumed(io::Task task) { owner_.when_resumed(std::move(task)); }  // at once if it isn't paused
  // Calls `ready`, in a task of its own, once no work is under way; then the log may be taken. No new works begin.
  void retire(io::Task ready);
  std::unique_ptr<Log> take_log() { return owner_.take(); }
  // For a lane that is torn down: its callers' callbacks may hold the partition.
  void drop_callbacks() { owner_.drop_callbacks(); }

 private:
  void abandon_waits();
  void on_flushed(const Status& status);

  std::shared_ptr<PartitionHost> host_;
  PartitionLog owner_;
  PartitionRole role_{owner_};
  PartitionReader reader_{owner_, role_};
  PartitionMaintenance maintenance_{owner_, role_};
  PartitionCheckpoint checkpoint_{owner_, role_, maintenance_};
  PartitionAppender appender_{owner_, role_, checkpoint_};
  AppendVerifier verifier_{owner_, role_, appender_};
  PartitionFollower follower_{owner_, role_, maintenance_, checkpoint_};
  PartitionDamage damage_{owner_, role_, maintenance_, checkpoint_, follower_};
  PartitionTier tier_{owner_, role_, checkpoint_};
  PartitionMirror mirror_{owner_, role_, checkpoint_};
  RemoteContinuation continuation_{owner_, role_, follower_};
};

}  // namespace moldau
