// Decides which part of another replica's response may replace damaged offsets (docs/internals/trusted-logs.md). Pure.
//
// Invariants
//   SameHistory     a batch is taken only if it has this log's leader epoch at its offset, or both replicas know it as committed
//   NoResurrection  a copy that was compacted differently is taken only under coordinated compaction, and without aborted records
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "log/damage/log_damage.h"
#include "log/state/leader_epochs.h"
#include "replication/repair/source_search.h"

namespace moldau {

struct RepairTarget {  // the damaged log
  const DamagedRange& range;
  const LeaderEpochs& epochs;
  Offset from;  // in the range
  Offset log_start{0};
  Offset high_watermark{0};
  Offset last_stable_offset{0};
  bool compacts = false;       // cleanup.policy
  bool was_compacted = false;  // on this replica
};

struct FetchedCopy {  // from `RepairTarget::from`, or from the log start offset if that is higher
  Bytes records;
  Offset high_watermark{0};
  Offset last_stable_offset{0};
  std::vector<std::pair<ProducerId, Offset>> aborted = {};  // with the transaction's first offset
};

struct RepairPiece {
  enum class Verdict : uint8_t {
    kUsable,
    kHasGaps,   // usable as the last resort: the topic is not compacted, but the copy lacks records
    kNotYet,    // the copy is intact, and may become usable
    kUnusable,  // damaged, or with other leader epochs
  };
  Verdict verdict = Verdict::kUnusable;
  // The piece covers the offsets from `RepairTarget::from` up to here. kUnusable: the copy may be intact from here on; -1: unknown.
  Offset end{-1};
  std::string batches = {};
  std::string why = {};  // for kNotYet and kUnusable
};

RepairPiece plan_piece(const RepairTarget& target, const RepairSource& source, const FetchedCopy& copy);

// How many bytes to request for the range.
int32_t repair_fetch_bytes(const DamagedRange& range);

}  // namespace moldau
