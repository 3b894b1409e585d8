// Repairs of a log's damaged ranges. All are blocking and need the log detached and idle: LogOwner::acquire(kRepair), then
// run_detached(). They never change the log start offset, the log end offset or an intact batch, and may roll the active segment.
// A shortage of space or descriptors is KAFKA_STORAGE_ERROR with Log::shortage(), and leaves the log usable.
//
// Invariants
//   intact batches stay   a crash at any point leaves each of them readable
//   damage stays known    after a crash, each offset of a range is either repaired or still in a range. If a power loss then
//                         undoes a repair that was not synced yet, a reader or the scrubber finds the damage again
#pragma once
#include "log/log.h"

namespace moldau {

// The caller vouches that `batches` has everything that the partition holds in [first, end), so offsets without a batch become a
// gap. Only the damaged offsets among them change; other batches, and an incomplete last one, are ignored. Any part of a range will
// do, but its beginning is cheapest. CORRUPT_MESSAGE: a checksum is wrong, a batch crosses the border of a range, or its leader
// epoch contradicts this log.
Status replace_damaged(Log& log, Offset first, Offset end, Bytes batches, WallMs now_ms);

// For a whole segment with kWrongHeaderSum of which no other copy exists: its records are intact, and are served again.
Status accept_headers(Log& log, Offset segment, WallMs now_ms);

// Gives up the damaged offsets in [first, end). Their bytes are kept as removed batches. Transaction markers among them are written
// again, and an empty batch takes the last offset.
Status skip_damaged(Log& log, Offset first, Offset end, WallMs now_ms);

// See LogDamage::lacks_first_snapshot(). Does nothing unless the first segment still begins at `base`.
Status restore_first_snapshot(Log& log, Offset base, std::string_view snapshot, WallMs now_ms);

// Rebuilds wrong indexes and stale producer state, and removes stray bytes. See LogDamage::needs_local_repair().
Status repair_locally(Log& log, WallMs now_ms);

}  // namespace moldau
