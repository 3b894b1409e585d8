// Plans a restore from the simulated bucket, and compares the plan with the committed records.
#pragma once
#include "sim/tiered/tier_ledger.h"

namespace moldau::sim {

// Empty if the plan has exactly committed records, and all those from `start` to `end`.
std::string find_restore_flaw(const S3Bucket& bucket, const tiered::NamedPartition& partition,
                              const PartitionLedger& ledger, int64_t start, int64_t end);

}  // namespace moldau::sim
