#include "sim/invariants/cluster_invariants.h"

#include "replication/partition/partitions.h"

namespace moldau::sim {

void ClusterInvariants::look_at_image(int id, SimNode& node, const server::NodeInside& inside) {
  if (!inside.follower || !images_.look(id, node.runtime().incarnation(), *inside.follower)) return;
  quorum_.committed(images_.newest()->end());
  follow_image();
}

void ClusterInvariants::look_at_replaced(SimNode& node, const server::NodeInside& inside) {
  look_at_image(victim_.value, node, inside);
  for (size_t lane = 0; inside.partitions && lane < inside.partitions->lanes(); ++lane)
    inside.partitions->lane(lane).for_each([&](const std::shared_ptr<Partition>& partition) {
      const auto at = partitions_.find(partition->identity().id);
      if (at == partitions_.end() || !partition->has_log() || !partition->leads()) return;
      at->second.look_at_replaced(*partition);
      for (const ReplicaObserver& observer : observers_) observer(victim_, *partition);
    });
}

void ClusterInvariants::look(int id, SimNode& node, const server::NodeInside& inside, Instant now) {
  const bool trusted = BrokerId(id) != victim_;
  const bool quorum_runs = !dynamic_cast<SimLane&>(node.runtime().control_lane()).is_stalled();
  if (inside.raft && trusted && quorum_runs)
    quorum_.look(id, node.runtime().incarnation(), *inside.raft, now);
  look_at_image(id, node, inside);
  if (trusted) timelines_.look(BrokerId(id), inside.partitions, now);
  if (!inside.partitions) return;
  for (size_t lane = 0; lane < inside.partitions->lanes(); ++lane)
    inside.partitions->lane(lane).for_each([&](const std::shared_ptr<Partition>& partition) {
      auto at = partitions_.find(partition->identity().id);
      if (at == partitions_.end())
        at = partitions_
                 .try_emplace(partition->identity().id, partition->identity().text(), report_, rare_, victim_)
                 .first;
      if (at->second.look(BrokerId(id), partition, node.disk()))
        for (const ReplicaObserver& observer : observers_) observer(BrokerId(id), *partition);
    });
}

void ClusterInvariants::follow_image() {
  const ClusterImage& image = *images_.newest();
  for (auto at = lost_in_.begin(); at != lost_in_.end();) {
    const BrokerRegistration* broker = image.broker(at->first);
    if (broker && broker->epoch != at->second) {
      for (auto& [id, ledger] : partitions_) ledger.registered_again(at->first);
      at = lost_in_.erase(at);
    } else {
      ++at;
    }
  }
  std::erase_if(recovering_, [&](BrokerId broker) {
    if (lost_in_.contains(broker)) return false;
    for (const auto& [id, ledger] : partitions_) {
      const PartitionRegistration* p = image.partition(id);
      if (p && p->replicas.contains(broker) && !p->isr.contains(broker)) return false;
    }
    return true;
  });
  for (auto& [id, ledger] : partitions_)
    if (const PartitionRegistration* registration = image.partition(id)) {
      ledger.check_election(*registration, elections_.could_report, elections_.may_lose);
      ledger.registered(*registration);
    }
}

bool ClusterInvariants::can_spare(int id) const {
  return std::ranges::all_of(partitions_,
                             [&](const auto& each) { return each.second.has_copy_besides(BrokerId(id)); });
}

const PartitionLedger* ClusterInvariants::find(std::string_view topic, int32_t partition) const {
  const TopicImage* found = image()->topic(topic);
  const auto at = found ? partitions_.find({found->id, PartitionId(partition)}) : partitions_.end();
  return at == partitions_.end() ? nullptr : &at->second;
}

void ClusterInvariants::lost_disk(int id) {
  lost_power(id);
  quorum_.lost_disk(id);
  for (auto& [partition, ledger] : partitions_) ledger.lost_disk(BrokerId(id));
}

bool ClusterInvariants::all_recovered() const {
  return recovering_.empty();
}

void ClusterInvariants::lost_power(int id) {
  const BrokerId broker(id);
  const BrokerRegistration* registered = image() ? image()->broker(broker) : nullptr;
  recovering_.insert(broker);
  lost_in_[broker] = registered ? registered->epoch : BrokerEpoch(-1);
  for (auto& [partition, ledger] : partitions_) ledger.lost_power(broker);
}

}  // namespace moldau::sim
