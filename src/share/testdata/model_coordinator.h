// For tests: the share coordinator's state of one share partition, offset by offset.
#pragma once
#include <algorithm>
#include <map>

#include "base/share/share_state.h"

namespace moldau::test {

struct ModelCoordinator {
  int32_t state_epoch = 1;
  Offset start = kUninitializedStartOffset;
  std::map<Offset, std::pair<int16_t, DeliveryState>> records = {};
  LeaderEpoch leader_epoch = kNoLeaderEpoch;

  void write(const ShareState& update) {
    for (const StateBatch& batch : update.batches)
      for (Offset offset = batch.first; offset <= batch.last; ++offset)
        records[offset] = std::max(records[offset], std::pair(batch.delivery_count, batch.state));
    start = update.start_offset;
    records.erase(records.begin(), records.lower_bound(start));
  }

  ShareState read() const {
    ShareState state{.state_epoch = state_epoch, .leader_epoch = leader_epoch, .start_offset = start};
    for (const auto& [offset, record] : records)
      state.batches.push_back({offset, offset, record.second, record.first});
    return state;
  }
};

}  // namespace moldau::test
