#include "metadata/balance/load_model.h"

#include <algorithm>

namespace moldau {

LoadModel::LoadModel(Layout& layout) : layout_(layout), index_(layout.broker_count()) {
  for (int32_t id = 0; id < layout.broker_count(); ++id) {
    if (!layout.takes_part(id)) continue;
    index_[id] = nodes_.size();
    nodes_.push_back({id, layout.broker(id).room, {layout.broker(id).other_bytes, 0}});
  }
  for (PlacedPartition& p : layout.partitions) {
    const bool moves = layout.is_movable(p);
    if (moves) movable_.push_back(&p);
    for (const int32_t id : p.replicas) {
      if (layout.takes_part(id)) count(p, node(id), 1);
      if (moves) node(id).seen.push_back(&p);
    }
  }
  choose_scale(kSize, layout.goal.size, layout.goal.negligible_bytes);
  choose_scale(kTraffic, layout.goal.traffic, kNegligibleTraffic);
}

void LoadModel::choose_scale(size_t measure, bool is_goal, double negligible) {
  double total = 0, most = 0;
  for (const Node& each : nodes_) {
    total += each.load[measure];
    most = std::max(most, each.load[measure]);
  }
  // Even a load that is even now must count, or the steps for the other measure could spoil it.
  scale_[measure] =
      is_goal && total > 0 && most >= negligible ? static_cast<double>(nodes_.size()) / total : 0;
  negligible_[measure] = negligible * scale_[measure];
  for (Node& each : nodes_) each.load[measure] *= scale_[measure];
}

bool LoadModel::differs_little(size_t measure) const {
  if (scale_[measure] == 0) return true;
  const auto [least, most] =
      std::ranges::minmax_element(nodes_, {}, [&](const Node& each) { return each.load[measure]; });
  return most->load[measure] - least->load[measure] < negligible_[measure];
}

const std::vector<PlacedPartition*>& LoadModel::partitions_of(Node& node) {
  std::erase_if(node.seen,
                [&](const PlacedPartition* p) { return std::ranges::count(p->replicas, node.id) == 0; });
  std::ranges::sort(node.seen);  // they point into one array
  node.seen.erase(std::ranges::unique(node.seen).begin(), node.seen.end());
  return node.seen;
}

LoadModel::Load LoadModel::weight(const PlacedPartition& p, int32_t id) const {
  return {p.load.bytes * scale_[kSize],
          p.load.traffic_at(p.replicas.front() == id ? 0 : 1, p.replicas.size()) * scale_[kTraffic]};
}

double LoadModel::bytes_to_copy(const PlacedPartition& p, int32_t id) {
  return std::ranges::count(p.holders, id) > 0 ? 0 : p.load.bytes;
}

bool LoadModel::can_move(const PlacedPartition& p, const Node& from, const Node& to) const {
  if (!layout_.can_move(p, from.id, to.id) || bytes_to_copy(p, to.id) > to.room) return false;
  return !keeps_topics_even_ || (layout_.counts(p).gap(from.id, to.id).replicas > 0 &&
                                 (p.replicas.front() != from.id || can_lead(p, to)));
}

bool LoadModel::can_lead(const PlacedPartition& p, const Node& leader) const {
  return !keeps_topics_even_ || layout_.counts(p).gap(p.replicas.front(), leader.id).leaders > 0;
}

void LoadModel::count(const PlacedPartition& p, Node& node, double by) const {
  const Load load = weight(p, node.id);
  for (const size_t measure : {kSize, kTraffic}) node.load[measure] += by * load[measure];
  node.room -= by * bytes_to_copy(p, node.id);
}

void LoadModel::move(PlacedPartition& p, Node& from, Node& to) {
  count(p, from, -1);
  layout_.move(p, from.id, to.id);
  count(p, to, 1);
  to.seen.push_back(&p);
}

void LoadModel::lead(PlacedPartition& p, const Node& leader) {
  const std::array both{p.replicas.front(), leader.id};
  for (const int32_t id : both) count(p, node(id), -1);
  layout_.put_at(p, 0, leader.id);
  for (const int32_t id : both) count(p, node(id), 1);
}

}  // namespace moldau
