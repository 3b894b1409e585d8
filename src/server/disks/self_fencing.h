// Whether a broker with a blocked lane asks to be fenced. That is all that it can do under a controller that judges no stalls. Pure.
#pragma once
#include <algorithm>
#include <utility>

#include "metadata/cluster_image.h"
#include "metadata/defaults.h"
#include "metadata/degraded_deadline.h"
#include "metadata/quorum_acks.h"

namespace moldau::server {

// Fencing also stops its other lanes, so most of its partitions need a clean successor, and other active replicas for their min ISR.
// If all brokers stall and ask at once, that no longer holds, and they come back.
inline bool should_fence_itself(const ClusterImage& image, BrokerId self, int32_t default_min_isr,
                                Duration lane_blocked_for) {
  if (lane_blocked_for < 2 * degraded_deadline()) return false;
  int64_t balance = 0;
  image.topics().for_each([&](const Uuid& /*id*/, const TopicImage& topic) {
    const int32_t min_isr = std::max(min_insync_replicas(image, topic.name, self, default_min_isr),
                                     quorum_required_acks(image, topic.name));
    topic.partitions.for_each([&](PartitionId /*index*/, const PartitionRegistration& partition) {
      if (!partition.replicas.contains(self)) return;
      const ReplicaList others = partition.replicas.where(
          [&](int32_t id) { return id != self.value && image.is_active(BrokerId(id)); });
      const bool goes_on = std::cmp_greater_equal(others.size(), min_isr_for(min_isr, partition)) &&
                           std::ranges::any_of(others.raw(), [&](int32_t id) {
                             return partition.is_clean_member(BrokerId(id));
                           });
      balance += goes_on ? 1 : -1;
    });
  });
  return balance > 0;
}

}  // namespace moldau::server
