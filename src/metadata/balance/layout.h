// Layout: the partitions while a plan is made, with the rules that all stages of the planner share. Pure.
//
// While it exists, the partitions name brokers by their position among all ids, so that stages can index arrays with them.
#pragma once
#include <algorithm>

#include "metadata/balance/planner.h"
#include "metadata/balance/replica_counts.h"

namespace moldau {

class Layout {
 public:
  struct Broker {
    int32_t id = 0;
    int32_t rack = 0;
    bool is_listed = false;
    BrokerRole role = BrokerRole::kFixed;
    double room = 0, other_bytes = 0;
  };

  Layout(std::span<PlacedPartition> all, const PlacementBrokers& listed, const PlacementGoal& wanted);
  ~Layout();
  Layout(const Layout&) = delete;
  Layout& operator=(const Layout&) = delete;

  int32_t broker_count() const { return static_cast<int32_t>(brokers_.size()); }
  const Broker& broker(int32_t at) const { return brokers_[at]; }
  bool receives(int32_t at) const { return brokers_[at].role == BrokerRole::kReceives; }
  bool takes_part(int32_t at) const { return receives(at) || brokers_[at].role == BrokerRole::kGives; }
  std::span<const int32_t> receivers() const { return receivers_; }
  std::span<const int32_t> receivers_in_rack_of(int32_t at) const {
    return rack_receivers_[brokers_[at].rack];
  }
  const ReplicaCounts& counts(const PlacedPartition& p) const { return topics_[p.topic]; }
  const ReplicaCounts& totals() const { return totals_; }
  size_t topic_count() const { return topics_.size(); }
  // The partitions that are not pinned, the smallest first. Those of about one size are shuffled, so that the replicas
  // that a broker gets come from all leaders.
  std::span<const uint32_t> smallest_first() const { return smallest_first_; }

  static bool has(std::span<const int32_t> replicas, int32_t at) {
    return std::ranges::find(replicas, at) != replicas.end();
  }
  // Whether a goal may copy it.
  bool is_movable(const PlacedPartition& p) const {
    return !p.pinned && !p.replicas.empty() &&
           std::ranges::all_of(p.replicas, [this](int32_t at) { return takes_part(at); });
  }
  // How many of the replicas are in the rack of this broker. Those that leave do not count.
  int in_rack_of(std::span<const int32_t> replicas, int32_t at) const {
    int count = 0;
    for (const int32_t other : replicas)
      count += brokers_[other].rack == brokers_[at].rack && brokers_[other].role != BrokerRole::kLeaves;
    return count;
  }
  // Whether a broker that receives is in a rack that has none of the replicas.
  bool has_unused_rack(std::span<const int32_t> replicas) const {
    return std::ranges::any_of(one_of_each_rack_, [&](int32_t at) { return in_rack_of(replicas, at) == 0; });
  }
  // RacksStay
  bool can_move(const PlacedPartition& p, int32_t from, int32_t to) const {
    if (!receives(to) || !has(p.replicas, from) || has(p.replicas, to)) return false;
    return brokers_[from].rack == brokers_[to].rack || in_rack_of(p.replicas, to) == 0 ||
           in_rack_of(p.replicas, from) > 1;
  }

  // The only ways to change a partition, because they keep the counts.
  template <class Change>
  void change(PlacedPartition& p, const Change& apply) {
    count(p, -1);
    apply(p.replicas);
    count(p, 1);
  }
  void move(PlacedPartition& p, int32_t from, int32_t to);
  void put_at(PlacedPartition& p, size_t place, int32_t at);  // swaps two positions

  const std::span<PlacedPartition> partitions;
  const PlacementGoal goal;

 private:
  void number_brokers(const PlacementBrokers& listed);
  void order_by_size();
  void count(const PlacedPartition& p, int32_t by);

  std::vector<Broker> brokers_;  // by id
  std::vector<int32_t> receivers_, one_of_each_rack_;
  std::vector<std::vector<int32_t>> rack_receivers_;
  std::vector<ReplicaCounts> topics_;
  ReplicaCounts totals_;
  std::vector<uint32_t> smallest_first_;
};

}  // namespace moldau
