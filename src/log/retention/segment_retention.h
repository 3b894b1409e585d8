// SegmentRetention: takes a log's oldest segments away. log/log.h describes the calls.
#pragma once
#include <list>
#include <memory>

#include "log/parts/log_parts.h"
#include "log/retention/deletion_rule.h"
#include "log/retention/segment_removal.h"
#include "log/write/log_appender.h"

namespace moldau {

enum class Unflushed {
  kKeep,
  // For a full disk, where no flush can succeed before something is deleted. The removal writes the producer snapshot
  // of the first remaining segment as soon as it fits.
  kDelete,
};

class RetentionScan {
 public:
  void run();
  // The segments below it wait only for a check of their objects in the store. 0: none does.
  Offset unchecked_end() const { return unchecked_end_; }

 private:
  friend class SegmentRetention;
  struct Candidate {
    SegmentView view;
    std::optional<SegmentSearch::MaxTimestamp> max;
    WallMs touched_ms = 0;
    OldestSegment facts;
  };
  DeletionVerdict judge(Candidate& candidate);

  io::FileSystem* files_ = nullptr;
  uint64_t generation_ = 0;
  LogOptions options_;
  WallMs now_ms_ = 0;
  DeletionBounds bounds_;
  std::vector<Candidate> candidates_;  // the oldest segments
  size_t count_ = 0;                   // how many of them go
  Offset expired_end_{0};              // of those whose records are deleted from both tiers
  Offset unchecked_end_{0};
  bool rolls_ = false;  // the active segment, so that it can be deleted or uploaded
  std::vector<std::string> reasons_;
  std::optional<io::IoError> error_;
};

class SegmentRetention {
 public:
  SegmentRetention(LogParts& log, LogAppender& appender) : log_(log), appender_(appender) {}

  DeletionHold oldest_hold(WallMs now_ms, Offset bound, Uploaded uploaded) const;
  bool retention_due(WallMs now_ms, Offset bound, Uploaded uploaded) const;
  std::unique_ptr<RetentionScan> prepare_retention(WallMs now_ms, Offset bound, Unflushed unflushed,
                                                   Uploaded uploaded);
  Result<std::unique_ptr<SegmentRemoval>> complete_retention(std::unique_ptr<RetentionScan> scan,
                                                             WallMs now_ms, OpenFiles open_files);
  Status complete_removal(const SegmentRemoval& removal);
  bool postponed() const { return retention_postponed_; }
  bool has_dropped_segments() const { return !dropped_.empty(); }
  io::IoStatus remove_dropped();  // blocking, detached

 private:
  Status roll_expired(const RetentionScan& scan, WallMs now_ms, OpenFiles open_files);
  void drop_oldest(size_t count, std::vector<std::string>& reasons);
  Status retention_failed(const std::string& doing, const io::IoError& error);

  LogParts& log_;
  LogAppender& appender_;
  // Out of the log, but their files still have their names; oldest first. An empty std::deque would take 600 bytes in each log.
  std::list<DroppedSegment> dropped_;
  bool retention_postponed_ = false;
};

}  // namespace moldau
