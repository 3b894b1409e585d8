// The replicas and preferred leaders that brokers have, and the planner's choice of a broker for one new replica. Healing
// starts a few moves at a time, so it calls that choice itself. Pure.
#pragma once
#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <tuple>

namespace moldau {

// Of one topic, or of all.
class ReplicaCounts {
 public:
  struct Count {
    int32_t replicas = 0, leaders = 0;
  };

  // Adds a partition (1) or removes it (-1).
  void add(std::span<const int32_t> replicas, int32_t by) {
    for (const int32_t id : replicas) counts_[id].replicas += by;
    if (!replicas.empty()) counts_[replicas.front()].leaders += by;
  }
  Count of(int32_t id) const {
    const auto at = counts_.find(id);
    return at == counts_.end() ? Count() : at->second;
  }
  // How many more the first broker has than the second.
  Count gap(int32_t from, int32_t to) const {
    const Count more = of(from), fewer = of(to);
    return {more.replicas - fewer.replicas, more.leaders - fewer.leaders};
  }

 private:
  absl::flat_hash_map<int32_t, Count> counts_;
};

struct BrokerPenalty {
  int before_counts = 0;
  int after_counts = 0;
};

// The broker for position `place`: of the `brokers` that are not in `replicas`, the one with the least of the topic, and then
// with the least of all topics. `penalty_of(id)` returns a BrokerPenalty, or nullopt for one that must not be chosen.
template <class Brokers, class Penalty>
std::optional<int32_t> choose_broker(const Brokers& brokers, const ReplicaCounts& topic,
                                     const ReplicaCounts& total, std::span<const int32_t> replicas,
                                     size_t place, const Penalty& penalty_of) {
  std::optional<std::tuple<int, int32_t, int32_t, int32_t, int32_t, int, int32_t>> best;
  const int32_t leads = place == 0 ? 1 : 0;
  for (const int32_t id : brokers) {
    if (std::ranges::find(replicas, id) != replicas.end()) continue;
    const std::optional<BrokerPenalty> penalty = penalty_of(id);
    if (!penalty) continue;
    const ReplicaCounts::Count own = topic.of(id), all = total.of(id);
    const std::tuple rank{penalty->before_counts,
                          leads * own.leaders,
                          own.replicas,
                          leads * all.leaders,
                          all.replicas,
                          penalty->after_counts,
                          id};
    if (!best || rank < *best) best = rank;
  }
  return best ? std::optional(std::get<6>(*best)) : std::nullopt;
}

}  // namespace moldau
