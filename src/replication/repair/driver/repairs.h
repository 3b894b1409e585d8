// Repairs: connects a broker's partitions to their lanes' repairs, and lists the damaged replicas in its heartbeats.
// Owner: the control lane.
#pragma once
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "protocol/messages/broker_heartbeat.h"
#include "replication/partition/partitions.h"
#include "replication/repair/driver/lane_repairs.h"

namespace moldau {

class Repairs {
 public:
  // Before any partition is there. `on_change`: the next heartbeat should go at once.
  Repairs(io::Lane& home, Partitions& partitions, const RepairPeers::Parts& peers,
          std::function<void()> on_change);

  void add_to(protocol::BrokerHeartbeatRequest& heartbeat) const;
  void stop();

 private:
  void set_damaged(const TopicPartition& id, bool damaged);

  Partitions& partitions_;
  std::function<void()> on_change_;  // empty after stop()
  std::vector<std::unique_ptr<LaneRepairs>> lanes_;
  std::set<TopicPartition> damaged_;
};

}  // namespace moldau
