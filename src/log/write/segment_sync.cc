#include "log/write/segment_sync.h"

#include <algorithm>
#include <vector>

#include "io/bad_blocks.h"
#include "log/segment/segment_scan.h"

namespace moldau {
namespace {

// In a damaged segment, unreadable blocks are left to the repair.
io::IoStatus rewrite_chunk(io::File& file, int64_t position, MutableBytes chunk, bool damaged) {
  const auto whole = file.read_at(position, chunk);
  if (whole) return file.write_at(position, Bytes(chunk).first(*whole));
  if (!damaged) return std::unexpected(whole.error());
  TRY_ASSIGN(io::PartialRead read, io::read_past_bad_blocks(file, position, chunk));
  std::vector<int64_t> stops = std::move(read.bad_blocks);
  stops.push_back(position + static_cast<int64_t>(read.bytes));
  int64_t from = position;
  for (const int64_t stop : stops) {
    if (from < stop)
      TRY(file.write_at(from, Bytes(chunk).subspan(static_cast<size_t>(from - position),
                                                   static_cast<size_t>(stop - from))));
    from = stop + io::kBadBlockBytes;
  }
  return {};
}

}  // namespace

SegmentSync::SegmentSync(LogParts& log, size_t index)
    : files_(&log.files.disk()),
      base_(log.segments[index].base),
      path_(log.segments[index].path(log.files.directory(), kLogSuffix)),
      size_(log.segments[index].size),
      rewrite_from_(log.segments[index].unsynced_from),
      rewrite_to_(log.segments[index].watched_from()),
      damaged_(!log.damage.in_segment(base_).empty() || log.damage.suspects().contains(base_)) {
  Segment& segment = log.segments[index];
  if (segment.files) file_ = segment.files->log.open_file();
  if (!segment.sync_latch) segment.sync_latch = std::make_shared<SyncLatch>();
  latch_ = segment.sync_latch;
}

// Writing the bytes makes their pages dirty again. If the page cache has lost them meanwhile, what was read is what the disk
// holds, and the checksums tell.
io::IoStatus SegmentSync::rewrite(io::File& file) const {
  constexpr int64_t kChunkBytes = 1 << 20;
  const auto before = files_->status(path_);
  std::vector<uint8_t> chunk(static_cast<size_t>(std::min(kChunkBytes, rewrite_to_ - rewrite_from_)));
  for (int64_t at = rewrite_from_; at < rewrite_to_; at += kChunkBytes) {
    const auto length = static_cast<size_t>(std::min(kChunkBytes, rewrite_to_ - at));
    TRY(rewrite_chunk(file, at, MutableBytes(chunk).first(length), damaged_));
  }
  // The modification time is the age of a segment without timestamps. An append meanwhile has rightly changed it.
  if (before && file.size() == before->size) (void)files_->set_modified(path_, before->modified_ms);
  if (damaged_) return {};
  TRY_ASSIGN(const ScanEnd end,
             scan_segment(file, rewrite_from_, rewrite_to_, {.base = base_}, [](const ScannedBatch&) {}));
  if (end.problem.empty()) return {};
  return std::unexpected(io::IoError{
      io::IoError::Kind::kFailed,
      path_ + ": the disk has lost a write at byte " + std::to_string(end.valid_bytes) + ": " + end.problem});
}

io::IoStatus SegmentSync::run(io::SyncGroup& syncs) {
  std::shared_ptr<io::File> file = std::move(file_);
  const bool rewrites = rewrite_from_ < rewrite_to_;
  if (!file || rewrites) {
    auto writable = files_->open(path_, io::OpenMode::kReadWrite);
    // Retention may have taken the segment away meanwhile, or the whole directory was renamed to be deleted.
    if (!writable && writable.error().kind == io::IoError::Kind::kNotFound) return {};
    if (!writable) return std::unexpected(std::move(writable).error());
    if (rewrites) TRY(rewrite(**writable));
    if (!file) file = std::move(*writable);
  }
  io::IoStatus synced = latch_->pass([&] { return syncs.add(*file); });
  synced_ = synced.has_value();
  has_failed_sync_ = !synced_;
  return synced;
}

void SegmentSync::complete(LogParts& log) const {
  Segment& segment = log.segments[log.segments.floor(base_)];
  if (synced_ && segment.base == base_) segment.unsynced_from = std::max(segment.unsynced_from, size_);
}

NamesSync sync_names_of(const std::string& directory, io::SyncGroup& syncs) {
  io::IoStatus synced = syncs.add_directory(directory);
  if (synced || synced.error().kind == io::IoError::Kind::kNotFound) return {};
  // Without a descriptor the sync hasn't begun.
  const bool has_begun = synced.error().kind != io::IoError::Kind::kTooMany;
  return {std::move(synced), has_begun};
}

}  // namespace moldau
