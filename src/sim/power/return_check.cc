#include "sim/power/return_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace moldau::sim {
namespace {

bool is_same_batch(const ShadowBatch* found, const ShadowBatch& batch) {
  return found && found->base == batch.base && found->epoch == batch.epoch;
}

}  // namespace

ReturnCheck::ReturnCheck(ClusterWorld& cluster) : cluster_(cluster) {
  cluster.invariants().observe_replicas(lifetime_.guard(
      [this](BrokerId broker, const Partition& partition) { look(broker, partition.identity().id); }));
}

void ReturnCheck::look(BrokerId broker, const TopicPartition& id) {
  const PartitionLedger& ledger = cluster_.invariants().partitions().at(id);
  const ReplicaSight& sight = ledger.replicas().at(broker);
  if (sight.detached || sight.fenced) return;
  const auto has = [&](const ShadowBatch& batch) {
    return is_same_batch(sight.shadow.find(batch.last), batch);
  };
  const auto report = [&](const ShadowBatch& batch, std::string_view fate) {
    cluster_.report().violate("returned record",
                              fmt::format("{} on broker {} has offset {} of epoch {}, which was {}",
                                          ledger.name(), broker.value, batch.last, batch.epoch, fate));
  };
  Replica& replica = replicas_[{broker, id}];
  if (std::exchange(replica.power_losses, sight.power_losses) != sight.power_losses) {
    replica.seen.clear();
    if (!replica.truncated.empty()) cluster_.rare().met("power: a loss follows a truncation");
    // The event in which the power failed may have fetched a committed batch again.
    for (const ShadowBatch& batch : replica.truncated)
      if (has(batch) && !is_same_batch(ledger.committed_at(batch.last), batch)) report(batch, "truncated");
  }
  std::erase_if(replica.truncated, has);
  for (; !replica.seen.empty() && !has(replica.seen.back()); replica.seen.pop_back())
    if (replica.seen.back().base >= sight.log_start) replica.truncated.push_back(replica.seen.back());

  const auto& batches = sight.shadow.batches();
  const int64_t last_seen = replica.seen.empty() ? -1 : replica.seen.back().last;
  for (auto at = std::ranges::upper_bound(batches, last_seen, {}, &ShadowBatch::last); at != batches.end();
       ++at) {
    replica.seen.push_back(*at);
    if (topic_ids_.try_emplace({ledger.name(), at->base, at->crc}, id.topic_id).first->second != id.topic_id)
      report(*at, "deleted with its topic");
  }
}

}  // namespace moldau::sim
