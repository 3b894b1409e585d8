#include "metadata/balance/load_model.h"

#include <algorithm>

namespace moldau {

LoadModel::LoadModel(std::span<LoadedPartition> partitions, const std::map<int32_t, LoadedBroker>& brokers,
                     const LoadGoal& goal) {
  std::map<std::string, size_t> racks;
  for (const auto& [id, broker] : brokers) {
    index_[id] = nodes_.size();
    nodes_.push_back(
        {id, racks.emplace(broker.rack, racks.size()).first->second, broker.room, {broker.other_bytes, 0}});
  }
  const auto is_listed = [this](int32_t id) { return index_.contains(id); };
  for (LoadedPartition& p : partitions) {
    const bool moves = !p.pinned && !p.replicas.empty() && std::ranges::all_of(p.replicas, is_listed);
    if (moves) movable_.push_back(&p);
    for (const int32_t id : p.replicas) {
      if (is_listed(id)) count(p, node(id), 1);
      if (moves) node(id).seen.push_back(&p);
    }
  }
  for (const size_t measure : {kSize, kTraffic}) {
    double total = 0;
    for (const Node& each : nodes_) total += each.load[measure];
    const bool counts = total > 0 && (measure == kSize ? goal.size : goal.traffic);
    scale_[measure] = counts ? static_cast<double>(nodes_.size()) / total : 0;
    for (Node& each : nodes_) each.load[measure] *= scale_[measure];
  }
}

const std::vector<LoadedPartition*>& LoadModel::partitions_of(Node& node) {
  std::erase_if(node.seen,
                [&](const LoadedPartition* p) { return std::ranges::count(p->replicas, node.id) == 0; });
  std::ranges::sort(node.seen);  // they point into one array
  node.seen.erase(std::ranges::unique(node.seen).begin(), node.seen.end());
  return node.seen;
}

LoadModel::Load LoadModel::weight(const LoadedPartition& p, int32_t id) const {
  return {p.load.bytes * scale_[kSize],
          p.load.traffic_at(p.replicas.front() == id ? 0 : 1, p.replicas.size()) * scale_[kTraffic]};
}

double LoadModel::bytes_to_copy(const LoadedPartition& p, int32_t id) {
  return std::ranges::count(p.holders, id) > 0 ? 0 : p.load.bytes;
}

bool LoadModel::can_move(const LoadedPartition& p, const Node& from, const Node& to) const {
  if (std::ranges::count(p.replicas, from.id) == 0 || std::ranges::count(p.replicas, to.id) > 0 ||
      bytes_to_copy(p, to.id) > to.room)
    return false;
  const auto replicas_in = [&](size_t rack) {
    return std::ranges::count(p.replicas, rack, [this](int32_t id) { return nodes_[index_.at(id)].rack; });
  };
  return from.rack == to.rack || replicas_in(to.rack) == 0 || replicas_in(from.rack) > 1;
}

void LoadModel::count(const LoadedPartition& p, Node& node, double by) const {
  const Load load = weight(p, node.id);
  for (const size_t measure : {kSize, kTraffic}) node.load[measure] += by * load[measure];
  node.room -= by * bytes_to_copy(p, node.id);
}

void LoadModel::move(LoadedPartition& p, Node& from, Node& to) {
  count(p, from, -1);
  std::ranges::replace(p.replicas, from.id, to.id);
  count(p, to, 1);
  to.seen.push_back(&p);
}

void LoadModel::lead(LoadedPartition& p, const Node& leader) {
  const std::array both{p.replicas.front(), leader.id};
  for (const int32_t id : both) count(p, node(id), -1);
  std::iter_swap(p.replicas.begin(), std::ranges::find(p.replicas, leader.id));
  for (const int32_t id : both) count(p, node(id), 1);
}

}  // namespace moldau
