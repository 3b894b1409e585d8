// ClosedSegments: the segments of a log that may be copied to tiered storage. SegmentExport: collects the files of one of them.
#pragma once
#include "log/log.h"

namespace moldau {

struct ClosedSegment {
  Offset base;
  Offset end;  // exclusive
  int64_t size = 0;
  uint64_t revision = 0;
  WallMs newest_ms = 0;  // its largest timestamp if that is known, otherwise the time of its last append
};

struct ExportedSegment {
  ClosedSegment segment;                    // newest_ms is exact
  std::shared_ptr<const io::File> records;  // the first segment.size bytes
  std::string offset_index;
  std::string time_index;
  std::string transaction_index;  // empty: no transaction was aborted in it
  std::string producer_snapshot;  // at segment.end
  LeaderEpochs epochs;            // from the log start offset to segment.end
};

class SegmentExport {
 public:
  // Blocking. Rebuilds a producer snapshot that is missing or damaged. It does not check the batches; SegmentCheck does.
  Result<ExportedSegment> run(WallMs now_ms);

 private:
  friend class ClosedSegments;
  io::IoStatus read_files();
  io::IoResult<std::string> read_snapshot(Offset offset) const;
  io::IoStatus rebuild_snapshot(WallMs now_ms);

  io::FileSystem* files_ = nullptr;
  std::string directory_;
  SegmentView view_;
  std::vector<Log::SegmentInfo> up_to_here_;
  ExportedSegment out_;
};

class ClosedSegments {
 public:
  // Those that end above `from`, up to the first that is not flushed, or that is damaged.
  static std::vector<ClosedSegment> list(const Log& log, Offset from, size_t max_count = SIZE_MAX);
  // False once it was truncated, repaired or deleted, or found damaged.
  static bool is_current(const Log& log, const ClosedSegment& segment);
  static SegmentExport prepare_export(
      Log& log, const ClosedSegment& current);  // the log stays attached until it has run

 private:
  static bool is_ready(const Log& log, size_t index);
};

}  // namespace moldau
