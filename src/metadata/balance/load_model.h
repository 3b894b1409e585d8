// LoadModel: the brokers' loads while a plan is made, and the limits of a move (load_balance.h). Pure.
#pragma once
#include <absl/container/flat_hash_map.h>

#include <array>

#include "metadata/balance/load_balance.h"

namespace moldau {

class LoadModel {
 public:
  static constexpr size_t kSize = 0, kTraffic = 1;
  using Load = std::array<double, 2>;  // in units of the mean load; 0 where the goal ignores it

  struct Node {
    int32_t id;
    size_t rack;
    double room;
    Load load{};
    std::vector<LoadedPartition*> seen{};  // the movable partitions that it has, or once had
  };

  LoadModel(std::span<LoadedPartition> partitions, const std::map<int32_t, LoadedBroker>& brokers,
            const LoadGoal& goal);

  bool weighs(size_t measure) const { return scale_[measure] > 0; }
  std::span<Node> nodes() { return nodes_; }
  Node& node(int32_t id) { return nodes_[index_.at(id)]; }
  const std::vector<LoadedPartition*>& movable() const { return movable_; }
  static const std::vector<LoadedPartition*>& partitions_of(Node& node);

  // Of the replica on this broker.
  Load weight(const LoadedPartition& p, int32_t id) const;
  static double bytes_to_copy(const LoadedPartition& p, int32_t id);
  // RacksStay, RoomHolds
  bool can_move(const LoadedPartition& p, const Node& from, const Node& to) const;

  void move(LoadedPartition& p, Node& from, Node& to);
  void lead(LoadedPartition& p, const Node& leader);
  // Adds a replica to its broker's load and room (1), or removes it (-1).
  void count(const LoadedPartition& p, Node& node, double by) const;

 private:
  std::vector<Node> nodes_;
  absl::flat_hash_map<int32_t, size_t> index_;
  std::vector<LoadedPartition*> movable_;
  Load scale_{1, 1};
};

}  // namespace moldau
