#include "controller/damage/damage_reports.h"
#include "metadata/peers.h"

#include <algorithm>
#include <utility>

namespace moldau {

bool DamageReports::add(const ClusterImage& image, const protocol::BrokerHeartbeatRequest& heartbeat) {
  if (heartbeat.want_fence) return false;  // its logs are not loaded yet
  const BrokerId broker(heartbeat.broker_id);
  std::set<TopicPartition> reported;
  for (const auto& replica : heartbeat.damaged) {
    const TopicPartition which{replica.topic_id, PartitionId(replica.partition)};
    const PartitionRegistration* partition = image.partition(which);
    if (partition && partition->replicas.contains(broker)) reported.insert(which);
  }
  const auto [known, is_first] = damaged_.try_emplace(broker);
  const bool cleared =
      awaited_.erase(broker) > 0 || is_first || !std::ranges::includes(reported, known->second);
  known->second = std::move(reported);
  if (heartbeat.stalled_ms > 0) awaited_.insert(broker);  // it cannot know what a disk that hangs still has
  if (is_first) std::erase_if(damaged_, [&](const auto& entry) { return !image.broker(entry.first); });
  return cleared && !awaited_.contains(broker);
}

void DamageReports::await_next(BrokerId broker) {
  if (damaged_.contains(broker)) awaited_.insert(broker);
}

bool DamageReports::is_damaged(const TopicPartition& which, BrokerId replica) const {
  const auto known = damaged_.find(replica);
  return known != damaged_.end() && known->second.contains(which);
}

bool DamageReports::may_be_damaged(const ClusterImage& image, const TopicPartition& which,
                                   BrokerId replica) const {
  const bool has_reported = damaged_.contains(replica) && !awaited_.contains(replica);
  return is_damaged(which, replica) || (!has_reported && runs_moldau(image, replica));
}

std::vector<TopicPartition> DamageReports::with_damaged_leader(const ClusterImage& image) const {
  std::vector<TopicPartition> found;
  for (const auto& [broker, partitions] : damaged_) {
    for (const TopicPartition& which : partitions) {
      const PartitionRegistration* partition = image.partition(which);
      if (partition && partition->leader == broker) found.push_back(which);
    }
  }
  return found;
}

}  // namespace moldau
