// Topics with the same subscribers form a pool, whose partitions are interchangeable. A group whose members all have the same
// subscription has one pool. Members keep their previous partitions, the members with the fewest get the unassigned ones, and then
// partitions move within a pool while that narrows a difference of two or more.
#include <algorithm>
#include <functional>
#include <map>
#include <queue>

#include "coordinator/group/assignor/assignor.h"

namespace moldau::assignor {
namespace {

// One round balances one pool. Overlapping pools need more, because a move in one can unbalance another.
constexpr int kMaxBalancingRounds = 16;

class UniformAssignment {
 public:
  explicit UniformAssignment(const Group& group) : group_(group), loads_(group.members.size()) {}

  std::vector<Assignment> build() {
    make_pools();
    keep_previous();
    // The pools with few subscribers come first: the others can still even out the result.
    std::ranges::stable_sort(pools_, {}, [](const Pool& pool) { return pool.members.size(); });
    for (Pool& pool : pools_) assign_rest(pool);
    for (int round = 0; round < kMaxBalancingRounds; ++round) {
      bool moved = false;
      for (Pool& pool : pools_) moved = balance(pool) || moved;
      if (!moved) break;
    }
    std::vector<Assignment> out(group_.members.size());
    for (const Pool& pool : pools_)
      for (const auto& [member, partitions] : pool.held)
        out[member].insert(out[member].end(), partitions.begin(), partitions.end());
    for (Assignment& assignment : out) std::ranges::sort(assignment);
    return out;
  }

 private:
  struct Pool {
    std::vector<Uuid> topics;
    std::vector<size_t> members;
    std::map<size_t, std::vector<TopicPartition>> held;  // by member; the last partition is given up first
  };
  struct TopicState {
    std::vector<size_t> subscriptions;  // ascending
    std::vector<bool> assigned;         // by partition
    size_t pool = 0;
  };
  using Load = std::pair<size_t, size_t>;  // a partition count and a member
  using LeastLoaded = std::priority_queue<Load, std::vector<Load>, std::greater<>>;

  void make_pools() {
    std::vector<std::vector<size_t>> subscribers(group_.subscriptions.size());
    for (size_t i = 0; i < group_.members.size(); ++i)
      subscribers[group_.members[i].subscription].push_back(i);
    for (size_t i = 0; i < group_.subscriptions.size(); ++i) {
      if (subscribers[i].empty()) continue;
      for (const Topic& topic : group_.subscriptions[i]) {
        TopicState& state = topics_[topic.id];
        state.subscriptions.push_back(i);
        state.assigned.resize(static_cast<size_t>(topic.partitions));
      }
    }
    std::map<std::vector<size_t>, size_t> pool_indexes;
    for (auto& [id, topic] : topics_) {
      const auto [at, is_new] = pool_indexes.try_emplace(topic.subscriptions, pools_.size());
      if (is_new) {
        std::vector<size_t>& members = pools_.emplace_back().members;
        for (const size_t i : topic.subscriptions)
          members.insert(members.end(), subscribers[i].begin(), subscribers[i].end());
      }
      topic.pool = at->second;
      pools_[topic.pool].topics.push_back(id);
    }
  }

  void keep_previous() {
    for (size_t i = 0; i < group_.members.size(); ++i) {
      const Member& member = group_.members[i];
      if (!member.previous) continue;
      for (const TopicPartition& partition : *member.previous) {
        const auto at = topics_.find(partition.topic_id);
        if (at == topics_.end()) continue;
        TopicState& topic = at->second;
        const auto index = static_cast<size_t>(partition.partition.value);
        if (index >= topic.assigned.size() || topic.assigned[index] ||
            !std::ranges::binary_search(topic.subscriptions, member.subscription))
          continue;
        topic.assigned[index] = true;
        give(pools_[topic.pool], i, partition);
      }
    }
  }

  void give(Pool& pool, size_t member, const TopicPartition& partition) {
    pool.held[member].push_back(partition);
    ++loads_[member];
  }

  LeastLoaded least_loaded(const Pool& pool) const {
    std::vector<Load> loads;
    loads.reserve(pool.members.size());
    for (const size_t member : pool.members) loads.emplace_back(loads_[member], member);
    return LeastLoaded({}, std::move(loads));
  }

  void give_to_first(Pool& pool, LeastLoaded& receivers, const TopicPartition& partition) {
    const size_t member = receivers.top().second;
    receivers.pop();
    give(pool, member, partition);
    receivers.emplace(loads_[member], member);
  }

  void assign_rest(Pool& pool) {
    LeastLoaded receivers = least_loaded(pool);
    for (const Uuid& id : pool.topics) {
      const std::vector<bool>& assigned = topics_.at(id).assigned;
      for (size_t i = 0; i < assigned.size(); ++i)
        if (!assigned[i]) give_to_first(pool, receivers, {id, PartitionId(static_cast<int32_t>(i))});
    }
  }

  // Returns whether a partition moved.
  bool balance(Pool& pool) {
    LeastLoaded receivers = least_loaded(pool);
    std::priority_queue<Load> donors;
    for (const auto& [member, partitions] : pool.held)
      if (!partitions.empty()) donors.emplace(loads_[member], member);
    bool moved = false;
    while (!donors.empty() && loads_[donors.top().second] >= loads_[receivers.top().second] + 2) {
      const size_t donor = donors.top().second;
      donors.pop();
      std::vector<TopicPartition>& partitions = pool.held[donor];
      give_to_first(pool, receivers, partitions.back());
      partitions.pop_back();
      --loads_[donor];
      if (!partitions.empty()) donors.emplace(loads_[donor], donor);
      moved = true;
    }
    return moved;
  }

  const Group& group_;
  std::vector<size_t> loads_;  // by member
  std::map<Uuid, TopicState> topics_;
  std::vector<Pool> pools_;
};

}  // namespace

std::vector<Assignment> assign_uniform(const Group& group) {
  return UniformAssignment(group).build();
}

}  // namespace moldau::assignor
