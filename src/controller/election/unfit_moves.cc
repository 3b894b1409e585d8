#include "controller/election/unfit_moves.h"

#include "controller/partition/partition_changes.h"
#include "controller/partition/unfit_replicas.h"

namespace moldau {
namespace {

void give_way(const ControllerView& view, PartitionChanges& changes, const TopicPartition& which,
              BrokerId broker) {
  const TopicImage& topic = *view.image.topic(which.topic_id);
  const PartitionRegistration& partition = *topic.partition(which.partition);
  if (!partition.has_leader() || !partition.isr.contains(broker)) return;
  PartitionTarget target = changes.target(topic, which.partition, partition);
  // A slow leader can still hand over, and so its clients never find the partition without a leader.
  const bool hands_over =
      partition.leader == broker && partition.slack > 0 && view.degraded && view.degraded->is_slow(broker);
  if (!hands_over && is_left_out(view, topic, which.partition, partition, broker))
    target.isr = partition.isr.without(broker);
  else if (partition.leader == broker && target.unfit(broker))
    target.election = Election::kPreferred;
  else
    return;
  changes.apply(topic, target);
}

}  // namespace

OwnPlan plan_unfit_moves(const ControllerView& view, BrokerId broker, size_t limit) {
  OwnPlan pass;
  pass.atomic = false;
  PartitionChanges changes(view, pass.records, pass.refused);
  for (const TopicPartition& which : view.index.carried_by(broker)) {
    give_way(view, changes, which, broker);
    pass.more = pass.records.size() >= limit;
    if (pass.more) break;
  }
  return pass;
}

std::vector<protocol::BrokerHeartbeatResponse::KeptLeadership> kept_leaderships(const ControllerView& view,
                                                                                BrokerId broker,
                                                                                bool moving) {
  OwnPlan trial;
  PartitionChanges changes(view, trial.records, trial.refused);
  std::vector<protocol::BrokerHeartbeatResponse::KeptLeadership> kept;
  for (const TopicPartition& which : view.index.carried_by(broker)) {
    if (view.image.partition(which)->leader != broker) continue;
    if (moving) give_way(view, changes, which, broker);
    if (changes.find(*view.image.topic(which.topic_id), which.partition)->leader == broker)
      kept.push_back({which.topic_id, which.partition.value});
  }
  return kept;
}

}  // namespace moldau
