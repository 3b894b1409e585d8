// The invariant "intact copy": if one intact copy of each batch exists, every replica gets all its batches back.
#pragma once
#include <string>

#include "sim/invariants/partition_ledger.h"

namespace moldau::sim {

// Each describes the first flaw that it finds, and is empty if there is none.

// The replica runs and knows of no damage. Its files have the committed batches below `end`, unless compaction has removed them.
std::string first_flaw(const PartitionLedger& ledger, BrokerId broker, int64_t end);

// The last value of each key in one replica is also in the others, unless they have a later one. Their files have no flaw.
std::string first_lost_key(const PartitionLedger& ledger);

}  // namespace moldau::sim
