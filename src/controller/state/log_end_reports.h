// LogEndReports: the log ends that replicas have reported for partitions without a leader, and the conflicts that they have
// reported with a leader. They are not in the metadata log: brokers repeat them with every heartbeat, so a new controller starts
// without any. Pure. Owner: the controller's lane.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/time.h"
#include "controller/state/reported_log.h"
#include "metadata/cluster_image.h"
#include "protocol/messages/broker_heartbeat.h"

namespace moldau {

class LogEndReports {
 public:
  struct Report {
    BrokerId broker;
    BrokerEpoch broker_epoch;
    Instant since;  // when this incarnation first reported
    ReportedLog log;
    WallMs clock_ms = -1;  // the broker's, at its last report
  };

  // From a heartbeat of the registered incarnation. Ignores reports of other leader epochs, and those of a broker that
  // wants to stay fenced: it may still have to report a lost log.
  void add(const ClusterImage& image, const protocol::BrokerHeartbeatRequest& heartbeat, Instant now);
  // Call for every change of a partition. Its reports end when it gets a leader.
  void note(const TopicPartition& which, const PartitionRegistration& partition);
  void forget_topic(const Uuid& topic_id);

  // The report of the replica's registered incarnation since the partition lost its leader.
  const Report* find(const ClusterImage& image, const TopicPartition& which, BrokerId replica) const;
  // When the first of those reports arrived.
  std::optional<Instant> first_report(const TopicPartition& which) const;

  // Replicas with records that the present leader must not lack.
  ReplicaList conflicts(const TopicPartition& which) const;

  // Partitions with a new report or another change, for which an election should be tried.
  void mark_due(const TopicPartition& which) { due_.insert(which); }
  bool has_due() const { return !due_.empty(); }
  std::vector<TopicPartition> take_due(size_t limit);

 private:
  struct Round {
    LeaderEpoch leader_epoch;
    Instant began;
    std::vector<Report> reports;
    std::set<int32_t> conflicts = {};
  };

  void add_conflicts(const ClusterImage& image, const protocol::BrokerHeartbeatRequest& heartbeat,
                     Instant now);

  std::map<TopicPartition, Round> rounds_;
  std::set<TopicPartition> due_;
};

}  // namespace moldau
