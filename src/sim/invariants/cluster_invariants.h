// ClusterInvariants: holds the nodes of a simulated cluster to their invariants, after each event of theirs.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "server/node.h"
#include "sim/invariants/image_ledger.h"
#include "sim/invariants/partition_ledger.h"
#include "sim/invariants/quorum_ledger.h"
#include "sim/invariants/rare_events.h"
#include "sim/invariants/replica_timelines.h"
#include "sim/sim_world.h"

namespace moldau::sim {

class ClusterInvariants {
 public:
  struct Elections {
    std::function<bool(BrokerId)> could_report;  // its log ends, to the controller
    bool may_lose = false;                       // the run may destroy every copy of a record
  };

  // Anything may happen to `victim`, so its logs, votes and offsets are not checked. kNoBroker: there is none.
  ClusterInvariants(InvariantReport& report, RareEvents& rare, Elections elections, BrokerId victim)
      : elections_(std::move(elections)),
        victim_(victim),
        report_(report),
        rare_(rare),
        images_(report, rare),
        quorum_(report, rare, std::chrono::seconds(1)) {}

  // The observer sees each change of a replica, after the partition's ledger.
  using ReplicaObserver = std::function<void(BrokerId, const Partition&)>;
  void observe_replicas(ReplicaObserver observer) { observers_.push_back(std::move(observer)); }
  // After an event of the node, whose id is `id`.
  void look(int id, SimNode& node, const server::NodeInside& inside, Instant now);
  void look_at_replaced(SimNode& node, const server::NodeInside& inside);  // an earlier process of the victim
  // It lost power with unsynced records: until it is registered again its replicas may lack what they acknowledged.
  void lost_power(int id);
  void lost_disk(int id);
  void lost_metadata_log(int id) { quorum_.lost_disk(id); }
  void lost_log(int id, const TopicPartition& partition) {
    partitions_.at(partition).lost_disk(BrokerId(id));
  }
  // All committed records would survive the loss of this broker's disk.
  bool can_spare(int id) const;
  const PartitionLedger* find(std::string_view topic,
                              int32_t partition) const;  // null: no replica has existed
  PartitionLedger& partition(const TopicPartition& id) { return partitions_.at(id); }
  BrokerId victim() const { return victim_; }

  // Nobody who has lost power may lack anything any more: it is back in all its ISRs.
  bool all_recovered() const;
  bool is_recovering(int id) const { return recovering_.contains(BrokerId(id)); }

  const ClusterImage* image() const { return images_.newest(); }
  const std::map<Offset, ClusterImage>& images() const { return images_.all(); }
  const QuorumLedger& quorum() const { return quorum_; }
  const std::map<TopicPartition, PartitionLedger>& partitions() const { return partitions_; }
  ReplicaTimelines& timelines() { return timelines_; }

 private:
  void look_at_image(int id, SimNode& node, const server::NodeInside& inside);
  void follow_image();

  const Elections elections_;
  const BrokerId victim_;
  std::vector<ReplicaObserver> observers_;
  InvariantReport& report_;
  RareEvents& rare_;
  ImageLedger images_;
  QuorumLedger quorum_;
  std::map<TopicPartition, PartitionLedger> partitions_;
  ReplicaTimelines timelines_;
  std::set<BrokerId> recovering_;            // lost power, and isn't in all its ISRs again
  std::map<BrokerId, BrokerEpoch> lost_in_;  // the broker epoch that the metadata had when it lost power
};

}  // namespace moldau::sim
