// Works: what a log asks the BlockingPool to do for it. A work owns what it touches (open files, copies of a few numbers),
// so the log goes on meanwhile. Made by Log::prepare_…, run once off the lane, handed back on the lane.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"
#include "io/file_system.h"
#include "log/damage/batch_judge.h"
#include "log/journal/journal_format.h"
#include "log/log_options.h"
#include "log/segment_search.h"

namespace moldau {

class Log;

inline constexpr WallMs kMaxTimestamp =
    -3;  // ListOffsets' number for "the record with the largest timestamp"

// Opens files of the active segment, or creates the next segment's file.
class SegmentOpen {
 public:
  void run();

 private:
  friend class Log;
  struct Wanted {
    std::string_view suffix;
    io::OpenMode mode;
    io::IoResult<std::shared_ptr<io::File>> file = {};
  };

  io::FileSystem* files_ = nullptr;
  std::string stem_;  // path without suffix
  bool rolls_ = false;
  std::vector<Wanted> wanted_;
};

class FlushWork {
 public:
  void run();
  Offset up_to() const { return up_to_; }

 private:
  friend class JournaledLog;
  friend class Log;
  struct Records {  // a segment's .log
    Offset base;
    std::string path;
    std::shared_ptr<io::File> file;  // null: opened by the work
    int64_t size = 0;
    int64_t rewrite_from = 0, rewrite_to = 0;  // S4 of segment.h
    bool damaged = false;  // known or suspected, so the checksums say nothing about the write-back
    bool synced = false;
  };
  struct Part {  // an index file: written where it isn't yet, then synced
    std::string path;
    int64_t position = 0;
    std::string bytes;
    bool whole = false;  // the bytes are all of the file: what else is in it goes
  };
  struct SmallFile {  // replaced as a whole: a crash leaves either the old or the new content
    std::string path;
    std::string content;  // empty: the file is removed
  };
  struct Written {  // entries that the index files of a segment hold afterwards
    Offset segment;
    int32_t offsets = 0;
    int32_t times = 0;
    int32_t txns = 0;
  };
  io::IoStatus sync_records(Records& records);
  io::IoStatus rewrite(const Records& records, io::File& file);
  io::IoStatus write_and_sync(Part& part);
  io::IoStatus change_marks();
  io::IoStatus write_rest();
  io::IoStatus sync_directory();

  io::FileSystem* files_ = nullptr;
  std::string directory_;
  Offset up_to_{0};
  uint64_t generation_ = 0;
  std::vector<Records> records_;
  std::vector<Part> parts_;
  std::vector<SmallFile> small_files_;
  std::vector<Written> written_;
  std::vector<Offset> snapshots_;
  uint64_t epochs_version_ = 0;
  uint64_t damage_version_ = 0;
  uint32_t segment_list_sum_ = 0;
  JournalToken old_mark_ = JournalToken::kNone;
  JournalPlace new_mark_;
  bool sync_directory_ = false;
  bool sync_failed_ = false;
  bool records_durable_ = false;  // with their names, whatever failed afterwards
  io::IoStatus outcome_;
};

class TimestampSearch {
 public:
  struct Found {
    WallMs timestamp = -1;
    Offset offset{-1};
    LeaderEpoch epoch = kNoLeaderEpoch;
  };
  void run();
  // After run(). nullopt: no such record. An error: reading failed, or the batch can't be read.
  const Result<std::optional<Found>>& found() const { return found_; }
  // The segment in which it has met new damage, for LogDamage::suspect().
  std::optional<Offset> suspect() const { return suspect_; }

 private:
  friend class Log;
  struct Candidate {
    SegmentView view;
    std::optional<SegmentSearch::MaxTimestamp> max;  // if known
    JudgeRules rules;
  };
  void enter(const Candidate& candidate);
  static Status verify(const Candidate& candidate, int64_t from, int64_t to);
  Result<std::optional<Found>> first_at_or_after();
  Result<std::optional<Found>> largest();
  Result<std::optional<Found>> in_batch(const SegmentView& view, const BatchFrame& frame, int64_t position,
                                        bool largest) const;

  io::FileSystem* files_ = nullptr;
  WallMs timestamp_ = 0;
  Offset log_start_{0};
  std::vector<Candidate> candidates_;
  Result<std::optional<Found>> found_;
  std::optional<Offset> suspect_;
};

// What the remote tier has of a tiered log.
struct Uploaded {
  Offset end{0};          // finished segments of this log's lineage cover the local offsets below it
  Offset evict_below{0};  // covered segments that begin below it are deleted whatever their age
};

class RetentionScan {
 public:
  void run();

 private:
  friend class Log;
  struct Candidate {
    SegmentView view;
    std::optional<SegmentSearch::MaxTimestamp> max;
    WallMs touched_ms = 0;
    bool is_last = false;
  };
  bool expired(Candidate& candidate);
  std::string exceeded_limit(Candidate& candidate, int64_t bytes_over);  // empty: none

  io::FileSystem* files_ = nullptr;
  uint64_t generation_ = 0;
  Offset recovery_point_{0};
  LogOptions options_;
  WallMs now_ms_ = 0;
  Offset log_start_{0};
  Offset bound_{0};
  Uploaded uploaded_;
  int64_t log_size_ = 0;
  bool disk_full_ = false;
  std::vector<Candidate> candidates_;  // the oldest segments
  size_t count_ = 0;                   // how many of them go
  Offset expired_end_{0};              // of those whose records are deleted from both tiers
  bool active_expired_ = false;        // it goes once it was rolled and flushed
  std::vector<std::string> reasons_;
  std::optional<io::IoError> error_;
};

struct DroppedSegment {
  std::vector<std::string> names;  // of its files
  std::string reason;
};

// Segments go from the oldest on, each durably before the next, so that a crash leaves no hole.
class SegmentRemoval {
 public:
  void rename();  // to names that end in .deleted
  void remove();  // file.delete.delay.ms later
  bool failed() const { return !outcome_; }
  const std::vector<std::string>& reasons() const { return reasons_; }  // a line for the logger each

 private:
  friend class Log;  // of compaction, it has been renamed already
  io::IoStatus sync();
  io::IoStatus set_aside(const std::string& name);
  io::IoStatus write_snapshot();
  io::IoStatus free_space_for_snapshot();
  io::IoStatus check_producers_survive(size_t segment) const;

  io::FileSystem* files_ = nullptr;
  std::string directory_;
  std::vector<std::vector<std::string>> segments_;  // the names of each one's files
  std::vector<std::string> reasons_;
  Offset snapshot_offset_;            // where the remaining log begins
  std::string snapshot_;              // the producer state there; empty: its file is written
  std::vector<DroppedSegment> left_;  // those that rename() couldn't finish
  io::IoStatus outcome_;
};

}  // namespace moldau
