#include "log/tier/closed_segments.h"

#include <fmt/format.h>

#include "base/assert.h"
#include "log/parts/log_examiner.h"
#include "log/segment/segment.h"
#include "log/segment/segment_scan.h"
#include "log/state/producer_snapshot.h"

namespace moldau {
namespace {

constexpr int64_t kMaxExportedFileBytes = INT32_MAX;

}  // namespace

bool ClosedSegments::is_ready(const Log& log, size_t index) {
  if (index + 1 >= log.parts().segments.count()) return false;
  const Segment& segment = log.parts().segments[index];
  const Offset end = log.parts().segments.end_of(index);
  if (segment.growing || segment.swapping || end > log.recovery_point()) return false;
  if (!log.parts().producers.pending().empty() && log.parts().producers.pending().front().offset <= end)
    return false;
  const LogDamage& damage = log.damage();
  return damage.in_segment(segment.base).empty() && !damage.bad_indexes().contains(segment.base) &&
         !(damage.stale_producer_state() && damage.stale_producer_state()->covers(segment.base));
}

std::vector<ClosedSegment> ClosedSegments::list(const Log& log, Offset from, size_t max_count) {
  std::vector<ClosedSegment> closed;
  if (!log.usable()) return closed;
  for (size_t i = log.parts().segments.floor(from); closed.size() < max_count && is_ready(log, i); ++i) {
    const Segment& segment = log.parts().segments[i];
    const bool has_timestamp = segment.max_timestamp_known && segment.max_timestamp >= 0;
    closed.push_back({segment.base, log.parts().segments.end_of(i), segment.size, segment.revision,
                      has_timestamp ? segment.max_timestamp : segment.touched_ms});
  }
  return closed;
}

bool ClosedSegments::is_current(const Log& log, const ClosedSegment& segment) {
  const std::vector<ClosedSegment> now = list(log, segment.base, 1);
  return !now.empty() && now[0].base == segment.base && now[0].end == segment.end &&
         now[0].size == segment.size && now[0].revision == segment.revision;
}

SegmentExport ClosedSegments::prepare_export(Log& log, const ClosedSegment& current) {
  ASSERT(is_current(log, current), "OnlyIntactUploads");
  const size_t index = log.parts().segments.floor(current.base);
  // The work may write this snapshot, and a truncation must then remove it.
  log.parts().producers.add_snapshot(current.end);
  SegmentExport work;
  work.files_ = &log.parts().files.disk();
  work.directory_ = log.directory();
  work.view_ = LogExaminer::view(log.parts(), index);
  work.up_to_here_ = log.segments();
  work.up_to_here_.resize(index + 1);
  work.out_.segment = current;
  work.out_.epochs = *log.parts().epochs;
  work.out_.epochs.truncate_from_end(current.end);
  return work;
}

Result<ExportedSegment> SegmentExport::run(WallMs now_ms) {
  auto done = read_files();
  if (done && out_.producer_snapshot.empty()) done = rebuild_snapshot(now_ms);
  view_.close_files();
  if (!done) return fail(ErrorCode::kKafkaStorageError, "cannot read the segment: " + done.error().message);
  if (out_.producer_snapshot.empty())
    return fail(ErrorCode::kCorruptMessage, "its producer snapshots are lost");
  return std::move(out_);
}

io::IoStatus SegmentExport::read_files() {
  const auto index = [&](std::string_view suffix, int32_t entries,
                         size_t entry_bytes) -> io::IoResult<std::string> {
    if (entries == 0) return std::string();
    auto bytes = files_->read_whole(view_.stem + std::string(suffix), kMaxExportedFileBytes);
    if (bytes && entries != kUnknownEntries)
      bytes->resize(std::min(bytes->size(), static_cast<size_t>(entries) * entry_bytes));
    return bytes;
  };
  TRY_ASSIGN(out_.records, files_->open(view_.stem + std::string(kLogSuffix), io::OpenMode::kRead));
  TRY_ASSIGN(out_.offset_index, index(kOffsetIndexSuffix, view_.offset_entries, OffsetEntry::kSize));
  TRY_ASSIGN(out_.time_index, index(kTimeIndexSuffix, view_.time_entries, TimeEntry::kSize));
  TRY_ASSIGN(out_.transaction_index, index(kTxnIndexSuffix, view_.txn_entries, TxnEntry::kSize));
  TRY_ASSIGN(out_.producer_snapshot, read_snapshot(view_.end));
  const auto newest = SegmentSearch(files_, view_, SegmentSearch::Waiting::kAllowed).max_timestamp();
  if (!newest) return std::unexpected(newest.error().error.value_or(io::IoError{}));
  if (newest->timestamp >= 0) out_.segment.newest_ms = newest->timestamp;
  return {};
}

// Empty if it is missing or damaged.
io::IoResult<std::string> SegmentExport::read_snapshot(Offset offset) const {
  auto content =
      files_->read_whole(directory_ + "/" + offset_file_name(offset, kSnapshotSuffix), kMaxExportedFileBytes);
  if (content ? !parse_producer_snapshot(as_bytes(*content))
              : content.error().kind == io::IoError::Kind::kNotFound)
    return std::string();
  return content;
}

// Stores the result, so that a log without any snapshot is replayed only once.
io::IoStatus SegmentExport::rebuild_snapshot(WallMs now_ms) {
  size_t first = up_to_here_.size();
  std::string earlier;
  while (first > 0 && earlier.empty()) {
    --first;
    TRY_ASSIGN(earlier, read_snapshot(up_to_here_[first].base));
  }
  const auto start = out_.epochs.earliest();
  if (earlier.empty() && start && start->start < up_to_here_.front().base)
    return {};  // the state begins in the remote part
  ProducerState producers;
  if (const auto entries = parse_producer_snapshot(as_bytes(earlier)))
    for (const SnapshotEntry& entry : *entries) producers.restore(entry.id, entry.state, now_ms);
  const auto replay = [&](const ScannedBatch& batch) {
    replay_batch(producers, batch, now_ms);
    producers.on_high_watermark(batch.frame.next_offset());
  };
  for (const Log::SegmentInfo& segment : std::span(up_to_here_).subspan(first)) {
    const std::string path = directory_ + "/" + offset_file_name(segment.base, kLogSuffix);
    TRY_ASSIGN(const auto file, files_->open(path, io::OpenMode::kRead));
    TRY_ASSIGN(const ScanEnd end, scan_segment(*file, 0, segment.size, {.base = segment.base}, replay));
    if (!end.problem.empty())
      return std::unexpected(io::IoError{.message = fmt::format("{}: {}", path, end.problem)});
  }
  out_.producer_snapshot = format_producer_snapshot(producers);
  return files_->replace(directory_ + "/" + offset_file_name(view_.end, kSnapshotSuffix),
                         as_bytes(out_.producer_snapshot));
}

}  // namespace moldau
