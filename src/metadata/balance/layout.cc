#include "metadata/balance/layout.h"

#include <bit>
#include <tuple>

namespace moldau {

Layout::Layout(std::span<PlacedPartition> all, const PlacementBrokers& listed, const PlacementGoal& wanted)
    : partitions(all), goal(wanted) {
  number_brokers(listed);
  for (PlacedPartition& p : partitions) {
    p.replicas = p.holders;
    topics_.resize(std::max(topics_.size(), p.topic + 1));
    count(p, 1);
  }
  order_by_size();
}

Layout::~Layout() {
  for (PlacedPartition& p : partitions) {
    for (int32_t& at : p.holders) at = brokers_[at].id;
    for (int32_t& at : p.replicas) at = brokers_[at].id;
  }
}

void Layout::number_brokers(const PlacementBrokers& listed) {
  std::map<int32_t, int32_t> positions;
  for (const auto& [id, broker] : listed) positions.try_emplace(id);
  for (const PlacedPartition& p : partitions)
    for (const int32_t id : p.holders) positions.try_emplace(id);
  rack_receivers_.resize(positions.size());
  std::map<std::string_view, int32_t> racks;  // each is numbered like its first broker
  for (auto& [id, at] : positions) {
    at = broker_count();
    const auto known = listed.find(id);
    if (known == listed.end()) {
      brokers_.push_back({.id = id, .rack = at});
      continue;
    }
    const PlacementBroker& broker = known->second;
    const int32_t rack = racks.try_emplace(broker.rack, at).first->second;
    brokers_.push_back({id, rack, true, broker.role, broker.room, broker.other_bytes});
    if (!receives(at)) continue;
    if (rack_receivers_[rack].empty()) one_of_each_rack_.push_back(at);
    rack_receivers_[rack].push_back(at);
    receivers_.push_back(at);
  }
  for (PlacedPartition& p : partitions)
    for (int32_t& id : p.holders) id = positions.at(id);
}

// Sizes count only by their power of two, so that a plan stays the same while the logs grow a little.
void Layout::order_by_size() {
  constexpr double kMebibyte = 1024 * 1024;
  std::vector<std::tuple<int, uint64_t, uint32_t>> order;
  for (uint32_t i = 0; i < partitions.size(); ++i) {
    if (partitions[i].pinned) continue;
    uint64_t mixed = i * 0x9e3779b97f4a7c15U;
    mixed = (mixed ^ (mixed >> 31)) * 0xbf58476d1ce4e5b9U;
    order.emplace_back(
        std::bit_width(static_cast<uint64_t>(std::max(partitions[i].load.bytes, 0.0) / kMebibyte)), mixed, i);
  }
  std::ranges::sort(order);
  for (const auto& [size, mixed, index] : order) smallest_first_.push_back(index);
}

void Layout::count(const PlacedPartition& p, int32_t by) {
  topics_[p.topic].add(p.replicas, by);
  totals_.add(p.replicas, by);
}

void Layout::move(PlacedPartition& p, int32_t from, int32_t to) {
  change(p, [&](std::vector<int32_t>& replicas) { std::ranges::replace(replicas, from, to); });
}

void Layout::put_at(PlacedPartition& p, size_t place, int32_t at) {
  change(p, [&](std::vector<int32_t>& replicas) {
    std::swap(replicas[place], *std::ranges::find(replicas, at));
  });
}

}  // namespace moldau
