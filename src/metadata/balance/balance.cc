#include "metadata/balance/balance.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

namespace moldau {
namespace {

using Counts = std::map<int32_t, int64_t>;  // by broker
using BrokerPair = std::pair<int32_t, int32_t>;

std::vector<int32_t> fullest_first(const Counts& counts) {
  std::vector<int32_t> brokers;
  brokers.reserve(counts.size());
  for (const auto& [id, count] : counts) brokers.push_back(id);
  std::ranges::stable_sort(brokers, std::greater(), [&](int32_t id) { return counts.at(id); });
  return brokers;
}

class ReplicaBalancer {
 public:
  ReplicaBalancer(std::vector<BalancedPartition>& partitions, const BrokerRacks& racks)
      : partitions_(partitions), racks_(racks) {
    for (const auto& [id, rack] : racks) counts_[id] = 0;
    for (const BalancedPartition& p : partitions)
      for (const int32_t id : p.replicas)
        if (racks.contains(id)) ++counts_[id];
  }

  ReplicaBalancer(std::vector<BalancedPartition>& partitions, const BrokerRacks& racks, Counts counts,
                  const std::set<int32_t>& receivers)
      : partitions_(partitions), racks_(racks), counts_(std::move(counts)), receivers_(&receivers) {}

  void run() {
    for (BalancedPartition& p : partitions_)
      if (!is_pinned(p, racks_))
        while (add_rack(p)) continue;
    // A move can make a partition movable that a pass has skipped, so passes repeat until one finds nothing.
    for (bool moved = true; moved;) {
      begin_pass();
      for (moved = false; move_one();) moved = true;
    }
  }

 private:
  bool receives(int32_t id) const { return !receivers_ || receivers_->contains(id); }

  int64_t replicas_in_rack_of(const BalancedPartition& p, int32_t broker) const {
    return std::ranges::count_if(p.replicas, [&](int32_t id) { return racks_.at(id) == racks_.at(broker); });
  }

  void move(BalancedPartition& p, int32_t from, int32_t to) {
    std::ranges::replace(p.replicas, from, to);
    --counts_[from];
    ++counts_[to];
  }

  // Moves one replica from a rack that has several to a rack that has none.
  bool add_rack(BalancedPartition& p) {
    std::optional<int32_t> from, to;
    for (const int32_t id : p.replicas)
      if (replicas_in_rack_of(p, id) > 1 && (!from || counts_[id] >= counts_[*from])) from = id;
    if (!from) return false;
    for (const auto& [id, count] : counts_)
      if (receives(id) && replicas_in_rack_of(p, id) == 0 && (!to || count < counts_[*to])) to = id;
    if (to) move(p, *from, *to);
    return to.has_value();
  }

  bool can_move(const BalancedPartition& p, int32_t from, int32_t to) const {
    if (std::ranges::count(p.replicas, from) == 0 || std::ranges::count(p.replicas, to) > 0) return false;
    return racks_.at(from) == racks_.at(to) || replicas_in_rack_of(p, from) > 1 ||
           replicas_in_rack_of(p, to) == 0;
  }

  // Orders each broker's partitions so that every prefix has about the same share of each topic.
  void begin_pass() {
    std::map<std::pair<int32_t, size_t>, std::vector<size_t>> by_broker_and_topic;
    for (size_t i = 0; i < partitions_.size(); ++i)
      if (!is_pinned(partitions_[i], racks_))
        for (const int32_t id : partitions_[i].replicas)
          by_broker_and_topic[{id, partitions_[i].topic}].push_back(i);
    candidates_.clear();
    cursors_.clear();
    for (const auto& [key, indexes] : by_broker_and_topic)
      for (size_t n = 0; n < indexes.size(); ++n)
        candidates_[key.first].emplace_back(
            (static_cast<double>(n) + 0.5) / static_cast<double>(indexes.size()), indexes[n]);
    for (auto& [id, list] : candidates_) std::ranges::sort(list);
  }

  bool move_between(int32_t from, int32_t to) {
    const auto& list = candidates_[from];
    for (size_t& next = cursors_[{from, to}]; next < list.size(); ++next) {
      BalancedPartition& p = partitions_[list[next].second];
      if (!can_move(p, from, to)) continue;
      move(p, from, to);
      return true;
    }
    return false;
  }

  bool move_one() {
    const std::vector<int32_t> brokers = fullest_first(counts_);
    for (const int32_t from : brokers)
      for (auto to = brokers.rbegin(); counts_[*to] + 2 <= counts_[from]; ++to)
        if (receives(*to) && move_between(from, *to)) return true;
    return false;
  }

  std::vector<BalancedPartition>& partitions_;
  const BrokerRacks& racks_;
  Counts counts_;
  const std::set<int32_t>* receivers_ = nullptr;                          // null: all brokers
  std::map<int32_t, std::vector<std::pair<double, size_t>>> candidates_;  // by broker: rank and partition
  std::map<BrokerPair, size_t> cursors_;                                  // into the candidates of the first
};

// Passes leaderships along chains of brokers: a gives one to b, b another to c, so that only the ends change their counts.
class LeaderBalancer {
 public:
  LeaderBalancer(std::vector<BalancedPartition>& partitions, const BrokerRacks& racks)
      : partitions_(partitions) {
    for (const auto& [id, rack] : racks) counts_[id] = 0;
    for (size_t i = 0; i < partitions.size(); ++i) {
      const std::vector<int32_t>& replicas = partitions[i].replicas;
      if (!replicas.empty() && racks.contains(replicas[0])) ++counts_[replicas[0]];
      if (!is_pinned(partitions[i], racks)) add_links(i);
    }
  }

  void run() {
    while (std::ranges::any_of(fullest_first(counts_), [this](int32_t id) { return relieve(id); })) continue;
  }

 private:
  void add_links(size_t partition) {
    const std::vector<int32_t>& replicas = partitions_[partition].replicas;
    for (size_t i = 1; i < replicas.size(); ++i) links_[replicas[0]][replicas[i]].insert(partition);
  }

  void hand_over(int32_t from, int32_t to) {
    const size_t partition = *links_[from][to].begin();
    std::vector<int32_t>& replicas = partitions_[partition].replicas;
    for (const int32_t id : replicas) links_[from][id].erase(partition);
    std::iter_swap(replicas.begin(), std::ranges::find(replicas, to));
    add_links(partition);
    --counts_[from];
    ++counts_[to];
  }

  // Searches breadth first for the broker with the fewest leaderships that a chain from `start` reaches.
  bool relieve(int32_t start) {
    std::map<int32_t, int32_t> previous{{start, start}};
    std::vector<int32_t> queue{start};
    int32_t end = start;
    for (size_t i = 0; i < queue.size(); ++i) {
      const int32_t at = queue[i];
      if (counts_[at] < counts_[end]) end = at;
      for (const auto& [next, partitions] : links_[at])
        if (!partitions.empty() && previous.emplace(next, at).second) queue.push_back(next);
    }
    if (counts_[end] + 2 > counts_[start]) return false;
    for (; end != start; end = previous[end]) hand_over(previous[end], end);
    return true;
  }

  std::vector<BalancedPartition>& partitions_;
  Counts counts_;
  std::map<int32_t, std::map<int32_t, std::set<size_t>>>
      links_;  // partitions by preferred leader and follower
};

}  // namespace

bool is_pinned(const BalancedPartition& partition, const BrokerRacks& racks) {
  return !std::ranges::all_of(partition.replicas, [&](int32_t id) { return racks.contains(id); });
}

std::vector<BalancedPartition> balance(std::vector<BalancedPartition> partitions, const BrokerRacks& racks) {
  ReplicaBalancer(partitions, racks).run();
  LeaderBalancer(partitions, racks).run();
  return partitions;
}

std::vector<BalancedPartition> balance_toward(std::vector<BalancedPartition> partitions,
                                              const BrokerRacks& racks, std::map<int32_t, int64_t> counts,
                                              const std::set<int32_t>& receivers) {
  ReplicaBalancer(partitions, racks, std::move(counts), receivers).run();
  return partitions;
}

}  // namespace moldau
