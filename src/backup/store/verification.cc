#include "backup/store/verification.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::backup {
namespace {

void add_wanted_ranges(const Point& point, WantedRanges& wanted) {
  for (const auto& topic : point.topics) {
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      const auto& partition = topic.partitions[i];
      if (partition.start == partition.end) continue;
      const auto [at, is_new] = wanted.try_emplace(partition.chain.chain_id);
      WantedRange& range = at->second;
      if (is_new)
        range = {fmt::format("{}-{}", topic.name, i), Offset(partition.start), Offset(0),
                 partition.chain.first_index};
      range.from = std::min(range.from, Offset(partition.start));
      range.to = std::max(range.to, Offset(partition.end));
      range.last_index = std::max(range.last_index, partition.chain.last_index);
    }
  }
}

bool is_spared(const Point& point, const std::multimap<int64_t, Damage>& damage) {
  for (const auto& topic : point.topics)
    for (const auto& partition : topic.partitions)
      for (auto [at, end] = damage.equal_range(partition.chain.chain_id); at != end; ++at)
        if (std::max(at->second.from.value, partition.start) < std::min(at->second.to.value, partition.end))
          return false;
  return true;
}

}  // namespace

Result<Verification> verify_points(Bucket& bucket, std::span<const ListedPoint> points,
                                   const std::function<void(int64_t)>& on_progress) {
  Verification found;
  std::vector<Bucket::Entry> entries;
  for (const ListedPoint& point : points) entries.push_back(point.entry);
  const auto each_point = [&](const std::function<void(const Point&)>& visit) {
    return for_each_object(bucket, entries, [&](size_t i, const Result<std::string>& got) -> Status {
      const auto point = point_of(bucket, entries[i], got);
      if (!point && !is_damage(point.error())) return std::unexpected(point.error());
      if (point)
        visit(point->message);
      else
        found.damage[point.error().message];
      return {};
    });
  };
  WantedRanges wanted;
  TRY(each_point([&](const Point& point) {
    add_wanted_ranges(point, wanted);
    found.whole_points.push_back(point.time_ms);
  }));
  TRY_ASSIGN(const ListedIndexes indexes, list_indexes(bucket));
  std::multimap<int64_t, Damage> damage;
  const auto on_chunks = [&](std::span<const Chunk> chunks) {
    for (const Chunk& chunk : chunks) found.bytes += chunk.size;
    on_progress(found.bytes);
    return Status();
  };
  const auto on_damage = [&](const Damage& each) {
    found.damage[each.cause].insert(wanted.at(each.chain).partition);
    damage.emplace(each.chain, Damage{{}, each.chain, each.from, each.to});
    return Status();
  };
  TRY(visit_chunks(bucket, indexes, wanted, {on_chunks, on_damage}));
  if (damage.empty()) return found;
  found.whole_points.clear();
  TRY(each_point([&](const Point& point) {
    if (is_spared(point, damage)) found.whole_points.push_back(point.time_ms);
  }));
  return found;
}

}  // namespace moldau::backup
