// ConnectionSlots: spreads the markers or verifications for one broker over connections. A response waits for its slowest
// partition, and a connection's responses are ordered. So only items that wait for the same replicas should share a connection.
//
// Invariants
//   OneConditionPerSlot  The items of a slot have the same AckCondition, except in the shared slot. That one takes the items
//                        that find all other slots busy.
#pragma once
#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/assert.h"
#include "base/ids.h"

namespace moldau {

// What a partition's leader waits for before it responds.
struct AckCondition {
  std::vector<BrokerId> isr;  // sorted
  int32_t quorum = 0;         // 0: the whole ISR
  bool operator==(const AckCondition&) const = default;
};

class ConnectionSlots {
 public:
  explicit ConnectionSlots(size_t count) : slots_(count - 1) {}

  // The slot for one more item, below `count`. Low slots are preferred, so few connections are opened.
  size_t acquire(const AckCondition& condition) {
    auto slot = std::ranges::find_if(
        slots_, [&](const Slot& each) { return each.items > 0 && each.condition == condition; });
    if (slot == slots_.end()) slot = std::ranges::find(slots_, size_t{0}, &Slot::items);
    if (slot != slots_.end() && slot->items++ == 0) slot->condition = condition;
    return static_cast<size_t>(slot - slots_.begin());
  }

  void release(size_t slot, size_t items) {
    if (slot == slots_.size()) return;
    ASSERT(slots_.at(slot).items >= items, "each item is released once");
    slots_[slot].items -= items;
  }

 private:
  struct Slot {
    AckCondition condition;
    size_t items = 0;
  };
  std::vector<Slot> slots_;  // without the shared one, which is the last
};

}  // namespace moldau
