// Block: a run of whole, verified batches of a remote segment. It is the unit of downloads and of the cache.
// These functions may run on any thread.
#pragma once
#include "ports/remote_logs.h"
#include "tiered/remote_segment.h"

namespace moldau::tiered {

// A position in a segment at which a block begins.
struct BlockStart {
  int64_t position = 0;
  Offset offset;  // all earlier batches end below it
  // False: a hint, such as an index entry, whose offset is the last of the batch. True: the previous batch ends at `offset`.
  bool exact = false;
};

struct Block {
  std::vector<BlockStart> marks;  // sparse; positions count from the block's first byte
  int64_t size = 0;
  Offset end;  // exclusive
  bool has_transactions = false;
  std::string path;  // of its file, or empty if `bytes` has the batches
  std::string bytes;
  uint32_t header_sum = 0;  // covers what the batches' own checksums omit
};

struct BlockCheck {
  Block block;  // the intact batches at the beginning; may be empty
  // If it is empty, one of these two is set.
  std::string damage;
  int64_t needed_bytes = 0;          // the first batch is longer than the limit
  std::optional<BlockStart> resume;  // a hint at the batch after the damage
};

// Takes the batches that end within `limit` bytes. `bytes` has a batch header more than that, unless the segment ends first.
BlockCheck check_block(const RemoteSegment& segment, const BlockStart& start, std::string bytes,
                       int64_t limit);

// The next two block on the file, and return nullopt if it is unreadable or damaged.

struct SliceLimits {
  Offset from;  // below the block's end
  Offset below;
  int64_t max_bytes = 0;
  bool min_one_message = false;
};
// The state is kGap if the block has no record within the offsets.
std::optional<ports::RemoteRecords> slice_block(io::FileSystem& files, const Block& block,
                                                const SliceLimits& limits);

struct TimeMark {  // the batch at `offset` is the first to reach `timestamp`
  WallMs timestamp = -1;
  Offset offset;
};
struct TimeScan {
  Offset from;
  Offset below;
  WallMs timestamp = 0;
  bool largest = false;
  std::optional<TimeMark> mark = std::nullopt;  // is checked against its batch
};
struct TimeScanned {
  ports::OffsetAnswer found;
  bool mark_is_wrong = false;
};
std::optional<TimeScanned> scan_block(io::FileSystem& files, const Block& block, TimeScan scan);

}  // namespace moldau::tiered
