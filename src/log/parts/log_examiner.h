// LogExaminer: looks for damage in one log's segments, and records it.
// SegmentAudit: the part of a segment's check that runs in the pool.
#pragma once
#include <map>

#include "log/damage/index_judge.h"
#include "log/parts/log_parts.h"
#include "log/walk/segment_walk.h"

namespace moldau {

inline constexpr std::string_view kOlderCopy = "the file is an older copy";

class SegmentAudit {
 public:
  enum class Kind : uint8_t { kActive, kClosed, kCleaned };  // a cleaned segment is closed too

  SegmentAudit(SegmentView view, JudgeRules rules, Kind kind);
  SegmentAudit(const SegmentAudit&) = delete;
  SegmentAudit& operator=(const SegmentAudit&) = delete;

  // Blocking. Returns the number of bytes that it has read, about `max_bytes`. An error ends the audit.
  io::IoResult<int64_t> run(io::FileSystem& files, int64_t max_bytes = INT64_MAX);
  void bypass_cache(bool bypass) { walk_.bypass_cache(bypass); }
  bool done() const { return walk_.done(); }
  int64_t position() const { return walk_.position(); }
  const SegmentView& view() const { return view_; }

  struct Findings {
    std::vector<DamagedRange> ranges;
    Offset next{0};  // after the last intact batch
    bool file_missing = false;
    std::optional<int64_t> older_copy_size;  // the one range is then the whole segment
    bool bad_lookups = false;                // the offset index or the time index
    bool bad_transactions = false;
    bool history_differs = false;
    HeaderSum header_sum;  // of the intact batches
    int64_t size = 0;      // how far the file was checked
  };
  const Findings& findings() const { return findings_; }

 private:
  io::IoResult<int64_t> read_indexes(io::FileSystem& files);
  void conclude();
  io::IoStatus reject_older_copy(const io::File& file);

  SegmentView view_;
  Kind kind_;
  std::optional<IndexJudge> indexes_;
  SegmentWalk walk_;
  Findings findings_;
};

// Blocking: a segment's transaction index, as far as it can be read.
io::IoResult<std::vector<TxnEntry>> read_txn_index(io::FileSystem& files, const SegmentView& view);

class LogExaminer {
 public:
  explicit LogExaminer(LogParts& log) : log_(log) {}

  static JudgeRules rules(const LogParts& log, size_t segment);
  static SegmentView view(const LogParts& log, size_t segment);  // with paths instead of open files
  static std::unique_ptr<SegmentAudit> audit(const LogParts& log, size_t segment);

  void record(size_t segment, const SegmentAudit::Findings& findings);
  void record(size_t segment, const std::vector<DamagedRange>& ranges);
  // For a replay that leaves out `range`; what it computes is stale up to `end`.
  void note_skipped_range(const DamagedRange& range, Offset end);

  // ---- blocking

  io::IoStatus check(size_t segment);
  // Visits the intact batches and records the ranges.
  io::IoStatus walk(size_t segment, BatchJudge::Visitor visitor);

 private:
  LogParts& log_;
};

}  // namespace moldau
