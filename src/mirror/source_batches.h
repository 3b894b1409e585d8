// The batches that a mirror's source has sent for one partition. They are untrusted input.
#pragma once
#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"

namespace moldau::mirror {

struct SourceLog {
  Offset start{-1};
  Offset end{-1};     // the high watermark
  Offset stable{-1};  // -1: unknown
};

struct SourceBatches {
  Buffer
      overlap;  // the last batch that begins below the local end. If it goes beyond, `fresh` has only its rest
  Buffer fresh;  // batches of format 2 from the local end on, which fit into one segment
  bool lacks_records =
      false;  // some offsets of `fresh`, or before it, have no record although the source's log covers them
};

// Stamps `epoch` into the fresh batches, in place. They end before damage; CORRUPT_MESSAGE if no batch precedes it.
Result<SourceBatches> read_source_batches(Buffer records, const SourceLog& source, Offset local_end,
                                          LeaderEpoch epoch);

enum class Overlap : uint8_t { kEqual, kDifferent, kUnknown };

// Both are whole batches of format 2. Compaction may have removed records from either, and the source may have built its batch anew.
// It may decompress them.
Overlap compare_batches(Bytes local, Bytes of_source);

}  // namespace moldau::mirror
