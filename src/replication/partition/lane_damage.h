// The damage of one lane's partitions, for metrics, health and the operator's requests.
#pragma once
#include "ports/damage.h"
#include "replication/partition/partition_lane.h"

namespace moldau {

// On the lane. It visits only the damaged partitions.
inline ports::DamageSample sample_damage(PartitionLane& lane) {
  ports::DamageSample sample = lane.host()->damage_counts;
  for (const TopicPartition& id : lane.host()->damaged) {
    const auto partition = lane.find(id);
    if (!partition) continue;
    const std::vector<ports::Damage>& ranges = partition->damage().ranges();
    sample.ranges.insert(sample.ranges.end(), ranges.begin(), ranges.end());
  }
  return sample;
}

}  // namespace moldau
