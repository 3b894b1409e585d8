#include "log/load/interrupted_repair.h"

#include "log/walk/segment_walk.h"

namespace moldau {
namespace {

io::IoStatus rewrite_repaired_batches(const LogParts& log, size_t index) {
  const Segment& segment = log.segments[index];
  const std::string path = log.files.path(segment.base, kLogSuffix);
  TRY_ASSIGN(const auto file, log.files.disk().open(path, io::OpenMode::kReadWrite));
  std::vector<uint8_t> bytes;
  const auto rewrite = [&](const ScannedBatch& batch) -> io::IoStatus {
    bytes.resize(static_cast<size_t>(batch.frame.size));
    TRY_ASSIGN(const size_t read, file->read_at(batch.position, bytes));
    return file->write_at(batch.position, Bytes(bytes).first(read));
  };
  io::IoStatus written;
  SegmentWalk walk({.base = segment.base, .end = log.segments.end_of(index)}, 0, segment.size,
                   {.on_batch = [&](const ScannedBatch& batch) {
                     if (written && log.damage.contains(batch.frame.last_offset)) written = rewrite(batch);
                   }});
  TRY(walk.run(file.get()));
  if (!written || bytes.empty()) return written;
  (void)log.files.disk().set_modified(path, segment.touched_ms);
  return file->sync();
}

}  // namespace

// A repair changes only closed segments, and first marks their indexes as bad.
io::IoStatus sync_interrupted_repairs(const LogParts& log) {
  for (size_t i = 0; i + 1 < log.segments.count(); ++i) {
    const Offset base = log.segments[i].base;
    if (!log.damage.bad_indexes().contains(base) || log.damage.in_segment(base).empty()) continue;
    // Only a loaded log's retention can free a full disk. The scrubber finds damage that returns.
    io::IoStatus done = rewrite_repaired_batches(log, i);
    if (!done && done.error().kind != io::IoError::Kind::kNoSpace) return done;
  }
  return {};
}

}  // namespace moldau
