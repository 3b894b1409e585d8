// DamageReports: the replicas that have damaged records, by their brokers' last heartbeats. They are not in the metadata log: a
// new controller gets them with the next heartbeats. Pure. Owner: the controller's lane.
#pragma once
#include <map>
#include <set>
#include <vector>

#include "metadata/cluster_image.h"
#include "protocol/messages/broker_heartbeat.h"

namespace moldau {

class DamageReports {
 public:
  // True if a replica is now known to be intact that was not before.
  bool add(const ClusterImage& image, const protocol::BrokerHeartbeatRequest& heartbeat);
  // The broker may have lost power or its disk since its last heartbeat, so only the next one counts as a report.
  void await_next(BrokerId broker);

  bool is_damaged(const TopicPartition& which, BrokerId replica) const;
  // Also true while a broker that can report damage has sent this controller no heartbeat, or none since await_next(),
  // and while it reports a stalled disk.
  bool may_be_damaged(const ClusterImage& image, const TopicPartition& which, BrokerId replica) const;
  // The partitions whose leader is damaged.
  std::vector<TopicPartition> with_damaged_leader(const ClusterImage& image) const;

 private:
  std::map<BrokerId, std::set<TopicPartition>> damaged_;
  std::set<BrokerId> awaited_;
};

}  // namespace moldau
