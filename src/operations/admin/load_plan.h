// The measured load that plans go by, and what any plan costs. Pure.
#pragma once
#include "operations/admin/reassign_plan.h"
#include "operations/admin/replica_usage.h"

namespace moldau::client {

struct LoadSamples {
  // Unknown without a size. The traffic is the leader's; without counters, it is the growth of its log.
  std::optional<PartitionLoad> load_of(const std::string& topic, const PartitionInfo& partition) const;
  bool lacks_counters() const;
  // Sets the room of each broker that receives. Fails if one of them was not measured.
  Status limit_room(const std::vector<TopicInfo>& topics, int32_t max_disk_percent,
                    PlacementBrokers& brokers) const;

  ReplicaUsage before, now;
  double seconds = 0;  // between the two; 0: there is only `now`
};

struct PlanCost {
  struct Carried {
    int64_t replicas = 0, leaders = 0;  // preferred leaders
    double bytes = 0, traffic = 0;
  };
  std::map<int32_t, std::pair<Carried, Carried>> brokers;  // before and after
  Carried moved;        // the replicas and bytes to copy, and the preferred leaders that change
  int64_t unknown = 0;  // partitions whose loads are left out
};
// `topics` is sorted by name.
PlanCost cost_of(const std::vector<TopicInfo>& topics, const std::vector<Move>& moves,
                 const LoadSamples& samples);

}  // namespace moldau::client
