// TierReport: the part of a StorageReport about tiered storage. Pure.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace moldau::health {

struct TieredPartition {  // as its leader sees it
  std::string topic;
  int32_t partition = 0;
  bool is_loaded = false;  // its segment metadata; until then only the local values count
  int64_t log_start = 0, local_start = 0, log_end = 0, last_tiered = -1;
  int64_t local_bytes = 0, remote_bytes = 0, remote_segments = 0, lag_bytes = 0, lag_segments = 0;

  bool operator==(const TieredPartition&) const = default;
};

struct TierProblem {
  std::string kind, message;

  bool operator==(const TierProblem&) const = default;
};

inline constexpr std::string_view kTierFailure = "tier_failure", kDamagedObject = "damaged_object";

struct TierReport {
  bool enabled = false;
  std::vector<TieredPartition> partitions;  // only for StorageAction::kDescribeTier
  std::vector<TierProblem> problems;

  bool operator==(const TierReport&) const = default;
};

}  // namespace moldau::health
