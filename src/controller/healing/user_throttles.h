// Ends the replication throttle of a user's reassignment with that reassignment, whichever tool has set it. Pure.
//
// While a partition moves, the entries that its topic's two lists have for it are noted beside the journal, so that another
// controller can go on. They are removed once no noted partition of the topic moves. A broker's rates go with the last entry that
// names the broker. Other entries and "*" stay, and keep the rates that they use.
#pragma once
#include <span>

#include "metadata/cluster_image.h"
#include "metadata/record_buffer.h"

namespace moldau::healing {

// In the journal's resource: the key is this prefix and a topic's id, and the value lists partitions.
inline constexpr std::string_view kUserThrottlePrefix = "user-throttle,";

// `moving` is sorted.
RecordBuffer note_user_throttles(const ClusterImage& image, std::span<const TopicPartition> moving);

struct EndedThrottles {
  RecordBuffer records;  // atomic
  bool more = false;
};
EndedThrottles end_user_throttles(const ClusterImage& image);

}  // namespace moldau::healing
