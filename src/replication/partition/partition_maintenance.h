// PartitionMaintenance: runs retention and compaction of one partition's log, as tasks of its LogOwner. Owner: the partition's lane.
#pragma once
#include <memory>
#include <optional>

#include "log/cleaner/clean_choice.h"
#include "log/owner/log_owner.h"
#include "replication/replica/cleaning_run.h"
#include "replication/replica/coordinated_compaction.h"
#include "replication/replica/partition_host.h"

namespace moldau {

class Partition;

class PartitionMaintenance {
 public:
  using CandidateDone = std::move_only_function<void(std::optional<CleaningCandidate>)>;
  using CleanDone = std::move_only_function<void(bool)>;

  PartitionMaintenance(Partition& partition, PartitionHost& host, LogOwner& owner,
                       CoordinatedCompaction& compaction)
      : partition_(partition), host_(host), owner_(owner), compaction_(compaction) {}

  // Partition's header describes these three.
  void retain(io::Task done);
  void find_dirty(CandidateDone done);
  void clean(const DirtySection& section, const CleaningOptions& how, CleaningRate rate, CleanDone done);
  // For a full disk: also deletes segments that aren't flushed.
  void retain_unflushed();
  // Ends a running compaction soon, because its task would hold up exclusive access or retirement.
  void stop_cleaning();

 private:
  struct Retention {  // one running check
    bool has_rolled = false;
    bool looked_again = false;
    Log::Unflushed unflushed = Log::Unflushed::kKeep;
    io::Task done;
  };

  Log& log() const { return owner_.log(); }
  WallMs now_ms() const { return host_.lane.clock().wall_ms(); }
  void flush_and_retain(Retention check);
  void retain_once(Retention check);
  void on_scanned(std::unique_ptr<RetentionScan> scan, Retention check);
  void remove_segments(std::shared_ptr<SegmentRemoval> removal, Retention check);
  void continue_retention(Retention check);
  void fail_retention(const Error& error, Retention check);
  void retain_later();
  void remove_later(std::shared_ptr<SegmentRemoval> removal, int64_t delay_ms);
  std::optional<CleaningCandidate> candidate_from(std::unique_ptr<DirtyScan> scan, WallMs now);
  bool complete_cleaning(LogCleaning& cleaning);

  Partition& partition_;
  PartitionHost& host_;
  LogOwner& owner_;
  CoordinatedCompaction& compaction_;
  bool retaining_ = false;
  bool uncleanable_ = false;   // compaction has found damage; until the log is reopened
  io::Timer retention_timer_;  // after a shortage
  std::unique_ptr<CleaningRun> cleaning_;
};

}  // namespace moldau
