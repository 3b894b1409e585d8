// LoadModel: the brokers' loads while a plan is made, and the limits of a move (load_balance.h). Pure.
#pragma once
#include <array>

#include "metadata/balance/layout.h"

namespace moldau {

class LoadModel {
 public:
  static constexpr size_t kSize = 0, kTraffic = 1;
  using Load = std::array<double, 2>;  // in units of the mean load; 0 where the goal ignores it

  struct Node {
    int32_t id;
    double room;
    Load load{};
    std::vector<PlacedPartition*> seen{};  // the movable partitions that it has, or once had
  };

  explicit LoadModel(Layout& layout);

  bool differs_little(size_t measure) const;  // or is no goal
  std::span<Node> nodes() { return nodes_; }
  Node& node(int32_t id) { return nodes_[index_[id]]; }
  const std::vector<PlacedPartition*>& movable() const { return movable_; }
  static const std::vector<PlacedPartition*>& partitions_of(Node& node);

  // Of the replica on this broker.
  Load weight(const PlacedPartition& p, int32_t id) const;
  static double bytes_to_copy(const PlacedPartition& p, int32_t id);
  // RacksStay, RoomHolds, TopicsFirst
  bool can_move(const PlacedPartition& p, const Node& from, const Node& to) const;
  bool can_lead(const PlacedPartition& p, const Node& leader) const;
  void keep_topics_even(bool keeps) { keeps_topics_even_ = keeps; }

  void move(PlacedPartition& p, Node& from, Node& to);
  void lead(PlacedPartition& p, const Node& leader);
  // Adds a replica to its broker's load and room (1), or removes it (-1).
  void count(const PlacedPartition& p, Node& node, double by) const;

 private:
  void choose_scale(size_t measure, bool is_goal, double negligible);

  Layout& layout_;
  std::vector<Node> nodes_;    // the brokers that take part
  std::vector<size_t> index_;  // of each one's node
  std::vector<PlacedPartition*> movable_;
  Load scale_{1, 1}, negligible_{};
  bool keeps_topics_even_ = false;
};

}  // namespace moldau
