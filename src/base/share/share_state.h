// The stored delivery state of a share partition (KIP-932), as partition leaders and the share coordinator exchange it.
#pragma once
#include <string>
#include <vector>

#include "base/ids.h"

namespace moldau {

struct SharePartitionKey {
  std::string group;
  TopicPartition partition;
  auto operator<=>(const SharePartitionKey&) const = default;
  template <class H>
  friend H AbslHashValue(H h, const SharePartitionKey& key) {
    return H::combine(std::move(h), key.group, key.partition);
  }
};

enum class DeliveryState : int8_t {
  kAvailable = 0,
  kAcquired = 1,
  kAcknowledged = 2,
  kArchiving = 3,  // waits for its dead letter (KIP-1191)
  kArchived = 4,
};

struct StateBatch {
  Offset first;
  Offset last;  // inclusive
  DeliveryState state = DeliveryState::kAvailable;
  int16_t delivery_count = 0;
  bool operator==(const StateBatch&) const = default;
};

// The partition's leader chooses the start offset by share.auto.offset.reset.
inline constexpr Offset kUninitializedStartOffset{-1};

struct ShareState {
  int32_t state_epoch = 0;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  Offset start_offset = kUninitializedStartOffset;
  int32_t delivery_complete_count = -1;  // finished offsets from start_offset on; -1: unknown
  std::vector<StateBatch> batches = {};
  bool operator==(const ShareState&) const = default;
};

enum class AcknowledgeType : int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3, kRenew = 4 };

struct Acknowledgement {
  Offset first;
  Offset last;                         // inclusive
  std::vector<AcknowledgeType> types;  // one for the whole range, or one for each offset
};

struct AcquiredRange {
  Offset first;
  Offset last;  // inclusive
  int16_t delivery_count = 0;
  bool operator==(const AcquiredRange&) const = default;
};

}  // namespace moldau
