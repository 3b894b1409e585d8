// ClusterInvariants: holds the nodes of a simulated cluster to their invariants, after each event of theirs.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>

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

  ClusterInvariants(InvariantReport& report, RareEvents& rare, Elections elections)
      : elections_(std::move(elections)),
        report_(report),
        rare_(rare),
        images_(report, rare),
        quorum_(report, rare, std::chrono::seconds(1)) {}

  // Before the first event. Of the partitions, only offsets and leaders are then checked.
  void distrust_files() { reads_files_ = false; }
  // The observer sees each change of a replica, after the partition's ledger.
  using ReplicaObserver = std::function<void(BrokerId, const Partition&, const SimFileSystem&)>;
  void observe_replicas(ReplicaObserver observer) { observer_ = std::move(observer); }
  // After an event of the node, whose id is `id`.
  void look(int id, SimNode& node, const server::NodeInside& inside, Instant now);
  // It lost power with unsynced records: until it is registered again its replicas may lack what they acknowledged.
  void lost_power(int id);
  void lost_disk(int id);  // of a node that is no controller
  void lost_log(int id, const TopicPartition& partition) {
    partitions_.at(partition).lost_disk(BrokerId(id));
  }
  // All committed records would survive the loss of this broker's disk.
  bool can_spare(int id) const;
  bool has_lost_records(std::string_view topic, int32_t partition) const;

  // Nobody who has lost power may lack anything any more: it is back in all its ISRs.
  bool all_recovered() const;
  bool is_recovering(int id) const { return recovering_.contains(BrokerId(id)); }

  const ClusterImage* image() const { return images_.newest(); }
  const QuorumLedger& quorum() const { return quorum_; }
  const std::map<TopicPartition, PartitionLedger>& partitions() const { return partitions_; }
  ReplicaTimelines& timelines() { return timelines_; }

 private:
  void follow_image();

  const Elections elections_;
  bool reads_files_ = true;
  ReplicaObserver observer_;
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
