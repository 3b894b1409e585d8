// LeaderTerm: what the metadata log says of a partition, as its leader needs it.
#pragma once
#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "base/ids.h"

namespace moldau {

struct LeaderTerm {
  LeaderEpoch epoch;
  PartitionEpoch partition_epoch;
  std::vector<BrokerId> replicas;
  std::vector<BrokerId> isr;
  // Quorum acknowledgements (docs/internals/quorum-acks.md).
  int8_t slack = 0;
  std::vector<BrokerId> other_members = {};  // outside the ISR; empty without slack
  bool hand_over = false;
  bool reassigning = false;
  std::vector<BrokerId> adding = {}, removing = {};
  // Replicas that the controller would not add to the ISR: their broker is not active, or their log directory is offline.
  // This can change without a new partition epoch.
  std::vector<BrokerId> offline = {};
  bool recovering = false;    // after an unclean election; any accepted proposal ends it
  bool has_eligible = false;  // the ELR is not empty
};

inline bool lists(std::span<const BrokerId> ids, BrokerId id) {
  return std::ranges::find(ids, id) != ids.end();
}

}  // namespace moldau
