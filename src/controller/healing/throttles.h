// Sets the replication throttles (KIP-73) that the journal's moves need, and removes those that they no longer need.
// It never changes a rate or removes a list entry that a user has set.
#pragma once
#include <span>

#include "controller/healing/journal.h"

namespace moldau::healing {

// `user_moves`: the other running reassignments. What they use is kept, because a user may have set the same value again.
void plan_throttles(const ClusterImage& image, int64_t rate, std::span<const TopicPartition> user_moves,
                    Journal& journal, RecordBuffer& records);

}  // namespace moldau::healing
