#include "sim/invariants/replica_timelines.h"

#include <algorithm>
#include <utility>

#include "replication/partition/partitions.h"

namespace moldau::sim {
namespace {

ReplicaState state_of(Partition& partition) {
  using Role = ReplicaState::Role;
  if (!partition.has_log() || partition.paused() || partition.log().fenced() ||
      partition.log().damage().any())
    return {.role = Role::kUnreadable};
  const Log& log = partition.log();
  const Offset high_watermark = partition.high_watermark();
  return {.role = partition.leads() ? Role::kLeader : Role::kFollower,
          .topic_id = partition.identity().id.topic_id,
          .leader_epoch = partition.leads() ? partition.leader()->epoch().value : -1,
          .log_start = log.log_start().value,
          .last_stable = log.last_stable_offset(high_watermark).value,
          .high_watermark = high_watermark.value,
          .log_end = log.log_end().value,
          .local_start = log.local_start().value,
          .is_cut_off = partition.role().is_cut_off()};
}

template <class Visit>
void for_each_partition(Partitions* partitions, const Visit& visit) {
  for (size_t lane = 0; partitions && lane < partitions->lanes(); ++lane)
    partitions->lane(lane).for_each([&](const std::shared_ptr<Partition>& partition) { visit(*partition); });
}

}  // namespace

std::span<const ReplicaTimeline::Entry> ReplicaTimeline::since(Instant from) const {
  return {std::ranges::lower_bound(entries_.begin() + 1, entries_.end(), from, {}, &Entry::since) - 1,
          entries_.end()};
}

void ReplicaTimelines::look(BrokerId broker, Partitions* partitions, Instant now) {
  Broker& known = brokers_[broker];
  size_t count = 0;
  bool same = true;
  for_each_partition(partitions, [&](Partition& partition) {
    same = same && count < known.hosted.size() && known.hosted[count].id == partition.identity().id;
    if (same) known.hosted[count++].timeline->record(now, state_of(partition));
  });
  if (!same || count != known.hosted.size()) list_hosted(known, partitions, now);
}

void ReplicaTimelines::list_hosted(Broker& broker, Partitions* partitions, Instant now) {
  const std::vector<Hosted> before = std::exchange(broker.hosted, {});
  for_each_partition(partitions, [&](Partition& partition) {
    const Partition::Identity& identity = partition.identity();
    const PartitionName name{identity.topic, identity.id.partition.value};
    partitions_[name] = identity.id.topic_id;
    broker.hosted.push_back({identity.id, &broker.timelines[name]});
    broker.hosted.back().timeline->record(now, state_of(partition));
  });
  for (const Hosted& old : before)
    if (std::ranges::find(broker.hosted, old.timeline, &Hosted::timeline) == broker.hosted.end())
      old.timeline->record(now, {});
}

}  // namespace moldau::sim
