// scan_segment: walks over the batches of a .log file and says where the valid ones end. Blocking, for the pool.
//
// A batch is valid if a SegmentWalk accepts it, and if two rules of recovery hold: leader epochs do not fall, and a log that no
// replica has ever compacted has no gaps. A wrapper of formats 0 or 1 does not show its first offset, so it never follows a gap.
#pragma once
#include <functional>
#include <limits>
#include <optional>
#include <string>

#include "io/file_system.h"
#include "log/state/batch_frame.h"
#include "log/state/producer_state.h"
#include "log/state/scanned_batch.h"

namespace moldau {

struct ScanRules {
  Offset base;  // of the segment
  Offset contiguous_from{std::numeric_limits<int64_t>::max()};
  Offset epochs_from{std::numeric_limits<int64_t>::max()};     // from here on epochs never fall
  LeaderEpoch epoch_before = kNoLeaderEpoch;                   // of the batch before the segment
  LeaderEpoch max_epoch{std::numeric_limits<int32_t>::max()};  // from `epochs_from` on
  Offset next{-1};                              // expected first offset if there are no gaps; -1: any
  Offset next_segment{-1};                      // its base offset; -1: none, or unknown
  bool check_sums = true;                       // false: headers only
  std::function<bool(int64_t bytes)> progress;  // false: stop, the scan fails
};

struct ScanEnd {
  int64_t valid_bytes = 0;
  std::string problem;  // what is wrong with the batch there; empty: the file ends with a whole batch
  Offset next{-1};      // after the last valid batch; -1: there is none
  LeaderEpoch epoch = kNoLeaderEpoch;
};

// Visits the valid batches in order. Fails only if reading does.
io::IoResult<ScanEnd> scan_segment(const io::File& file, int64_t from, int64_t to, const ScanRules& rules,
                                   const std::function<void(const ScannedBatch&)>& visit);

}  // namespace moldau
