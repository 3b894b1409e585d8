// Segment: a log's records from one base offset up to the next segment's. Only the last segment grows; the others are a
// few numbers and, while somebody reads them, open files. Owner: the log's lane.
//
// Invariants
//   S1  batches in it have offsets from base up to the next segment's base, relative ones fit an int32
//   S2  size is what counts of the .log file: bytes beyond it are being written, or torn and about to be cut
//   S3  growing != null: its index entries may not be in the files yet. True for the active segment, and for a closed one
//       until the flush that follows the roll
//   S4  bytes from unsynced_from on may not be on the disk. Those below the log slot's watched_from() were written through a
//       descriptor that is closed by now, or by an earlier process: the page cache may show them although their write-back
//       failed, and no sync would tell. A flush writes them again and verifies them before it syncs
#pragma once
#include <memory>
#include <string>

#include "io/file_system.h"
#include "log/segment/file_cache.h"
#include "log/segment/segment_search.h"
#include "log/segment/sync_latch.h"
#include "log/state/aborted_bounds.h"
#include "log/state/index_entries.h"
#include "log/state/index_tail.h"
#include "log/state/segment_names.h"

namespace moldau {

// A full disk and a lack of descriptors pass; anything else means that the device can't be trusted.
inline bool may_heal(const io::IoError& error) {
  return error.kind == io::IoError::Kind::kNoSpace || error.kind == io::IoError::Kind::kTooMany;
}

struct SegmentFiles {
  FileSlot log, offsets, times, txns;
};

struct GrowingIndexes {
  IndexTail<OffsetEntry> offsets;
  IndexTail<TimeEntry> times;
  IndexTail<TxnEntry> txns;
  int64_t bytes_since_entry = 0;  // since the last entry of the offset index
  WallMs last_indexed_timestamp = -1;

  void mark_synced() {
    offsets.mark_synced(offsets.count());
    times.mark_synced(times.count());
    txns.mark_synced(txns.count());
  }
};

struct Segment {
  explicit Segment(Offset base) : base(base) {}

  Offset base;
  int64_t size = 0;
  uint64_t revision = 0;  // the log's layout_ when the segment was begun, truncated or compacted
  // Entries in the files of a segment that doesn't grow; kUnknownEntries until somebody had to look.
  int32_t offset_entries = kUnknownEntries;
  int32_t time_entries = kUnknownEntries;
  int32_t txn_entries = kUnknownEntries;  // 0: there is no such file, as with most; true while it grows, too
  AbortedBounds aborted;
  std::optional<HeaderSum> header_sum;  // none: unknown until a check finds the segment intact
  bool max_timestamp_known = false;
  WallMs max_timestamp = -1;           // of all batches; -1: none has one
  Offset max_timestamp_offset{-1};     // the last offset of the first batch that has it
  bool first_timestamp_known = false;  // true of the active segment
  WallMs first_timestamp = -1;  // maximal timestamp of the first batch; -1: there is none, or it has none
  WallMs touched_ms = 0;        // when it was last written; of a loaded segment, its file's modification time
  WallMs created_ms = 0;  // when it was begun, loaded or truncated to nothing: segment.ms without timestamps
  int64_t unsynced_from = INT64_MAX;    // S4; at or beyond size: all is synced
  int64_t jitter_ms = 0;                // how much earlier than segment.ms it rolls
  std::unique_ptr<SegmentFiles> files;  // null: none was opened
  std::unique_ptr<GrowingIndexes> growing;
  std::shared_ptr<SyncLatch> sync_latch;  // null: it was never synced
  // Compaction has just put it here: its files' names still end in .swap, or lose that at this moment.
  bool swapping = false;
  // From here on, this process has written the bytes and no reader has missed them in the page cache.
  int64_t hot_from = 0;
  bool history_differs = false;  // see BatchJudge

  // S4: where the bytes begin that a sync through the open file covers.
  int64_t watched_from() const { return files ? std::min(files->log.watched_from(), size) : size; }

  std::vector<std::string> file_names() const {
    std::vector<std::string> names;
    for (const std::string_view suffix : kSegmentSuffixes)
      if (suffix != kTxnIndexSuffix || txn_entries != 0) names.push_back(offset_file_name(base, suffix));
    return names;
  }

  // Where its file is; without a suffix, what comes before every one.
  std::string path(const std::string& directory, std::string_view suffix) const {
    const std::string plain = directory + "/" + offset_file_name(base, suffix);
    return swapping && !suffix.empty() ? plain + std::string(kSwapSuffix) : plain;
  }
};

}  // namespace moldau
