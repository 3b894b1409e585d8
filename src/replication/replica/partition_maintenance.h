// PartitionMaintenance: runs retention and compaction of one partition's log, as tasks of its LogOwner. Owner: the partition's lane.
#pragma once
#include <array>
#include <memory>
#include <optional>

#include "log/cleaner/clean_choice.h"
#include "replication/replica/cleaning_run.h"
#include "replication/replica/partition_role.h"

namespace moldau {

class PartitionMaintenance {
 public:
  using CandidateDone = std::move_only_function<void(std::optional<CleaningCandidate>)>;
  using CleanDone = std::move_only_function<void(bool)>;

  PartitionMaintenance(PartitionLog& owner, PartitionRole& role) : owner_(owner), role_(role) {}

  // Lets go of segments that retention.ms, retention.bytes and log start no longer keep.
  void retain(io::Task done);
  // The name of what keeps the oldest local segment. Needs the log.
  std::string_view oldest_hold() const;
  // What compaction finds here; nullopt: nothing, or it is under way, or the log can't be compacted.
  void find_dirty(CandidateDone done);
  // Compacts what find_dirty has told; `done` with true if something was.
  void clean(const DirtySection& section, const CleaningOptions& how, CleaningRate rate, CleanDone done);
  // For a full disk: also deletes segments that aren't flushed.
  void retain_unflushed();
  // For a disk near its reserve: also deletes the older half of what is uploaded.
  void evict_uploaded();
  // Ends a running compaction soon, because its task would hold up exclusive access or retirement.
  void stop_cleaning();

 private:
  struct Retention {  // one running check
    bool has_rolled = false;
    bool looked_again = false;
    bool evicts = false;
    bool follows_recheck = false;
    Log::Unflushed unflushed = Log::Unflushed::kKeep;
    io::Task done;
  };

  Log& log() const { return owner_.log(); }
  WallMs now_ms() const { return host_.lane.clock().wall_ms(); }
  Offset retention_bound() const;
  Uploaded uploaded(bool evicts) const;
  void end_copy_lag();
  Offset rechecked_end() const;
  void recheck_uploads(Offset end, bool evicts);
  void flush_and_retain(Retention check);
  void retain_once(Retention check);
  void on_scanned(std::unique_ptr<RetentionScan> scan, Retention check);
  void remove_segments(std::shared_ptr<SegmentRemoval> removal, Retention check);
  void continue_retention(Retention check);
  void fail_retention(const Error& error, Retention check);
  void retain_later();
  void remove_later(std::shared_ptr<SegmentRemoval> removal, int64_t delay_ms);
  DeletionHold compaction_hold() const;
  std::optional<CleaningCandidate> candidate_from(std::unique_ptr<DirtyScan> scan, WallMs now);
  bool complete_cleaning(LogCleaning& cleaning);

  PartitionLog& owner_;
  PartitionHost& host_ = owner_.host();
  PartitionRole& role_;
  Offset checked_high_watermark_{-1};  // of a tiered leader, at the last retain()
  Instant next_upload_request_{};
  Offset rechecked_end_{0};
  Instant recheck_expires_{};
  std::array<bool, 2> rechecking_{};  // by whether it is for an eviction
  bool retaining_ = false;
  bool uncleanable_ = false;   // compaction has found damage; until the log is reopened
  io::Timer retention_timer_;  // after a shortage
  std::unique_ptr<CleaningRun> cleaning_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
