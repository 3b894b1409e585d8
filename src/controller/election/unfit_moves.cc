#include "controller/election/unfit_moves.h"

#include "controller/partition/partition_changes.h"
#include "controller/partition/unfit_replicas.h"

namespace moldau {

OwnPlan plan_unfit_moves(const ControllerView& view, BrokerId broker, size_t limit) {
  OwnPlan pass;
  pass.atomic = false;
  PartitionChanges changes(view, pass.records, pass.refused);
  // It would not learn of its successor, and acknowledge acks=1 writes that are then lost.
  const bool keeps_leading = view.degraded && view.degraded->has_old_metadata(broker);
  for (const TopicPartition& which : view.index.carried_by(broker)) {
    const TopicImage& topic = *view.image.topic(which.topic_id);
    const PartitionRegistration& partition = *topic.partition(which.partition);
    const bool leads = partition.leader == broker;
    if (!partition.has_leader() || !partition.isr.contains(broker) || (leads && keeps_leading)) continue;
    PartitionTarget target = changes.target(topic, which.partition, partition);
    if (is_left_out(view, topic, which.partition, partition, broker))
      target.isr = partition.isr.without(broker);
    else if (leads && target.unfit(broker))
      target.election = Election::kPreferred;
    else
      continue;
    changes.apply(topic, target);
    pass.more = pass.records.size() >= limit;
    if (pass.more) break;
  }
  return pass;
}

}  // namespace moldau
