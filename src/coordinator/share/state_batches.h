// Combines ranges of offsets with their delivery states, with the same result as Kafka's share coordinator.
#pragma once
#include <span>
#include <vector>

#include "base/share/share_state.h"

namespace moldau::share_state {

// Where batches overlap, the higher delivery count wins, and then the higher state. So neither their order nor a repetition
// matters. The result ascends, has nothing below `start`, and joins equal neighbours. The inputs may be in any order.
std::vector<StateBatch> combine_batches(std::span<const StateBatch> stored, std::span<const StateBatch> added,
                                        Offset start);

}  // namespace moldau::share_state
