// The lag of a group in one partition, for the metrics and the plots.
#pragma once
#include <algorithm>

#include "coordinator/group/group_sample.h"
#include "coordinator/group/lag/age_lookup.h"

namespace moldau {

// Unknown without a high watermark, and beyond it. 0 if only transaction markers and aborted records are left.
inline std::optional<int64_t> partition_lag(const GroupSample::Topic& topic, const GroupSample::Committed& at,
                                            const HighWatermarks& ends, const AgesByPosition& ages) {
  const TopicPartition id{topic.id, at.partition};
  const auto end = ends.find(id);
  if (end == ends.end() || at.finished < 0 || at.offset.value < 0 || at.offset > end->second)
    return std::nullopt;
  if (const auto age = ages.find({id, at.offset}); age != ages.end() && age->second == 0) return 0;
  return std::max<int64_t>(end->second.value - at.offset.value - at.finished, 0);
}

}  // namespace moldau
