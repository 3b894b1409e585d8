// Counts the replicas and preferred leaders of brokers, and chooses the broker for one replica that has to move.
#pragma once
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <tuple>

namespace moldau {

class BrokerLoads {
 public:
  // Only added brokers are counted and chosen.
  void add_broker(int32_t id) { loads_[id] = {}; }
  size_t size() const { return loads_.size(); }
  int64_t replicas_of(int32_t id) const { return loads_.at(id).replicas; }

  // Adds a partition to the counts (1) or removes it (-1).
  void count(std::span<const int32_t> replicas, int64_t by) {
    for (size_t i = 0; i < replicas.size(); ++i) {
      const auto at = loads_.find(replicas[i]);
      if (at == loads_.end()) continue;
      at->second.replicas += by;
      if (i == 0) at->second.preferred += by;
    }
  }

  // The broker for position `place`: not in `replicas`, with the lowest penalty, and then with the lowest load.
  // `penalty_of(id)` returns nullopt for a broker that must not be chosen.
  template <class Penalty>
  std::optional<int32_t> choose(std::span<const int32_t> replicas, size_t place,
                                const Penalty& penalty_of) const {
    std::optional<std::tuple<int, int64_t, int64_t, int32_t>> best;
    for (const auto& [id, load] : loads_) {
      if (std::ranges::find(replicas, id) != replicas.end()) continue;
      const std::optional<int> penalty = penalty_of(id);
      if (!penalty) continue;
      const std::tuple rank{*penalty, place == 0 ? load.preferred : load.replicas, load.replicas, id};
      if (!best || rank < *best) best = rank;
    }
    return best ? std::optional(std::get<3>(*best)) : std::nullopt;
  }

 private:
  struct Load {
    int64_t replicas = 0, preferred = 0;
  };
  std::map<int32_t, Load> loads_;
};

}  // namespace moldau
