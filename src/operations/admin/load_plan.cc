#include "operations/admin/load_plan.h"

#include <algorithm>
#include <cmath>

namespace moldau::client {
namespace {

// By the fullest directory, because the broker chooses among them. One of unknown size has no room.
double room_of(const ReplicaUsage& usage, int32_t broker, int32_t max_percent) {
  const auto disks = usage.disks.find(broker);
  if (disks == usage.disks.end()) return -1;
  double room = HUGE_VAL;
  for (const ReplicaUsage::Disk& disk : disks->second)
    room = std::min(room, static_cast<double>(disk.usable_bytes) -
                              static_cast<double>(disk.total_bytes) * (100 - max_percent) / 100);
  return room;
}

// A replica that is catching up, as in a running reassignment, still needs the rest of its space.
void reserve_for_lagging(const std::string& topic, const PartitionInfo& p, double bytes,
                         const ReplicaUsage& usage, PlacementBrokers& brokers) {
  for (const int32_t id : p.replicas) {
    if (!brokers.contains(id) || std::ranges::count(p.isr, id) > 0) continue;
    const ReplicaUsage::Replica* own = usage.find(topic, p.index, id);
    brokers[id].room -= std::max(bytes - static_cast<double>(own ? own->partition_size : 0), 0.0);
  }
}

// The replicas of each partition after these moves.
class PlannedTargets {
 public:
  PlannedTargets(const std::vector<TopicInfo>& topics, const std::vector<Move>& moves) {
    for (const Move& move : moves) targets_[find_partition(topics, move.topic, move.partition)] = &move;
  }
  const std::vector<int32_t>& of(const PartitionInfo& p) const {
    const auto at = targets_.find(&p);
    return at == targets_.end() ? p.replicas : at->second->replicas;
  }

 private:
  std::map<const PartitionInfo*, const Move*> targets_;
};

void carry(PlanCost::Carried& sum, const PartitionLoad& load, size_t place, size_t replicas) {
  ++sum.replicas;
  sum.leaders += place == 0;
  sum.bytes += load.bytes;
  sum.traffic += load.traffic_at(place, replicas);
}

void add_cost(PlanCost& cost, const std::vector<int32_t>& now, const std::vector<int32_t>& target,
              const PartitionLoad& load) {
  for (size_t i = 0; i < now.size(); ++i) carry(cost.brokers[now[i]].first, load, i, now.size());
  for (size_t i = 0; i < target.size(); ++i) {
    carry(cost.brokers[target[i]].second, load, i, target.size());
    if (target[i] < 0 || std::ranges::count(now, target[i]) > 0) continue;
    ++cost.moved.replicas;
    cost.moved.bytes += load.bytes;
  }
  cost.moved.leaders += !now.empty() && !target.empty() && now.front() != target.front();
}

}  // namespace

std::optional<PartitionLoad> LoadSamples::load_of(const std::string& topic,
                                                  const PartitionInfo& partition) const {
  using Replica = ReplicaUsage::Replica;
  const auto size = now.size_of(topic, partition);
  if (!size) return std::nullopt;
  PartitionLoad load{static_cast<double>(*size)};
  if (seconds == 0) return load;
  const Replica *first = before.find(topic, partition.index, partition.leader.value),
                *last = now.find(topic, partition.index, partition.leader.value);
  if (!first || !last || last->produced_bytes < first->produced_bytes) return std::nullopt;
  const auto rate = [&](int64_t Replica::*field) {
    return static_cast<double>(std::max<int64_t>(last->*field - first->*field, 0)) / seconds;
  };
  load.produced = rate(first->produced_bytes < 0 ? &Replica::partition_size : &Replica::produced_bytes);
  load.consumed = rate(&Replica::consumed_bytes);
  for (const int32_t broker : partition.replicas) {  // one that took records has led during the sample
    first = before.find(topic, partition.index, broker), last = now.find(topic, partition.index, broker);
    if (broker == partition.leader.value || !first || !last || rate(&Replica::produced_bytes) == 0) continue;
    load.produced += rate(&Replica::produced_bytes);
    load.consumed += rate(&Replica::consumed_bytes);
  }
  return load;
}

bool LoadSamples::lacks_counters() const {
  return std::ranges::any_of(before.replicas, [](const auto& topic) {
    return std::ranges::any_of(topic.second,
                               [](const auto& entry) { return entry.second.produced_bytes < 0; });
  });
}

Status LoadSamples::limit_room(const std::vector<TopicInfo>& topics, int32_t max_disk_percent,
                               PlacementBrokers& brokers) const {
  for (auto& [id, broker] : brokers) {
    if (broker.role != BrokerRole::kReceives) continue;
    if (const auto failed = now.failures.find(id); failed != now.failures.end())
      return fail(failed->second.code, "cannot measure the load of " + failed->second.message);
    broker.room = room_of(now, id, max_disk_percent);
  }
  for (const TopicInfo& topic : topics)
    for (const PartitionInfo& p : topic.partitions)
      reserve_for_lagging(topic.name, p, static_cast<double>(now.size_of(topic.name, p).value_or(0)), now,
                          brokers);
  return {};
}

PlanCost cost_of(const std::vector<TopicInfo>& topics, const std::vector<Move>& moves,
                 const LoadSamples& samples) {
  const PlannedTargets targets(topics, moves);
  PlanCost cost;
  for (const auto& entry : samples.now.disks) cost.brokers[entry.first] = {};
  for (const TopicInfo& topic : topics) {
    for (const PartitionInfo& p : topic.partitions) {
      const auto load = samples.load_of(topic.name, p);
      cost.unknown += !load;
      add_cost(cost, p.replicas, targets.of(p), load.value_or(PartitionLoad()));
    }
  }
  std::erase_if(cost.brokers, [](const auto& entry) { return entry.first < 0; });  // placeholders
  return cost;
}

}  // namespace moldau::client
