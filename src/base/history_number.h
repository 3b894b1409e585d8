// Marks where the metadata was rolled back. `quorum recover` and `metadata restore` continue the metadata log at a multiple of
// kEpochsPerHistory. Metadata of a later history may lack records that an earlier one had committed, so comparing the two proves no
// deletion. Elections that reach such a multiple by themselves only cost that proof.
#pragma once
#include <cstdint>

#include "base/ids.h"

namespace moldau {

inline constexpr int32_t kEpochsPerHistory = 100'000;

inline int32_t history_number(LeaderEpoch quorum_epoch) {
  return quorum_epoch.value / kEpochsPerHistory;
}

}  // namespace moldau
