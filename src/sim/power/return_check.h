// ReturnCheck: the invariant "returned record". Recovery brings back neither a batch that the replica has truncated, nor one
// of a deleted topic with the same name. It watches the cluster while it exists.
#pragma once
#include <map>
#include <tuple>
#include <vector>

#include "io/lifetime.h"
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

class ReturnCheck {
 public:
  explicit ReturnCheck(ClusterWorld& cluster);

 private:
  struct Replica {
    std::vector<ShadowBatch> seen, truncated;
    int64_t power_losses = 0;
  };

  void look(BrokerId broker, const TopicPartition& id);

  ClusterWorld& cluster_;
  std::map<std::pair<BrokerId, TopicPartition>, Replica> replicas_;
  std::map<std::tuple<std::string, int64_t, uint32_t>, Uuid> topic_ids_;  // by partition name, offset and CRC
  io::Lifetime lifetime_;
};

}  // namespace moldau::sim
