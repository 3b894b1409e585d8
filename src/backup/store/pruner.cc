#include "backup/store/pruner.h"

#include <algorithm>
#include <set>

namespace moldau::backup {

Result<bool> Pruner::step() {
  if (!has_listed_) TRY(expire_points());
  has_listed_ = true;
  if (due_.empty()) return false;
  const auto next = due_.extract(due_.begin());
  TRY(review(next.key(), next.mapped()));
  return true;
}

// Both clocks must agree: that of the writers, and that of the store.
Status Pruner::expire_points() {
  TRY_ASSIGN(const std::vector<ListedPoint> points, list_points(bucket_));
  if (points.empty()) return {};
  const ListedPoint& newest = points.back();
  const auto oldest = std::ranges::find_if(points, [&](const ListedPoint& point) {
    return &point == &newest || newest.time_ms - point.time_ms <= keep_ms_ ||
           newest.entry.modified_ms - point.entry.modified_ms <= keep_ms_;
  });
  std::vector<std::string> expired;
  for (auto at = points.begin(); at != oldest; ++at) expired.push_back(at->entry.key);
  TRY(remove_all(expired));
  if (oldest->entry.key != oldest_) {
    TRY_ASSIGN(const Decoded<Point> point, read_point(bucket_, oldest->entry));
    if (point->last_index > listed_until_) {
      TRY_ASSIGN(listed_, list_indexes(bucket_));
      listed_until_ = listed_.empty() ? -1 : listed_.rbegin()->first;
    }
    starts_.clear();
    for (const auto& topic : point->topics)
      for (const auto& partition : topic.partitions) starts_[partition.chain.chain_id] = partition.start;
    oldest_ = oldest->entry.key;
    due_.clear();
    for (const auto& [number, entries] : listed_)
      if (number <= point->last_index && is_due(number)) due_[number] = entries;
  }
  return {};
}

Status Pruner::remove_all(const std::vector<std::string>& keys) {
  constexpr size_t kAtOnce = 16;
  std::deque<Bucket::Later> running;
  for (size_t next = 0; next < keys.size() || !running.empty(); running.pop_front()) {
    while (next < keys.size() && running.size() < kAtOnce) running.push_back(bucket_.remove(keys[next++]));
    TRY(running.front()());
  }
  return {};
}

bool Pruner::is_due(int64_t index) const {
  const auto known = needed_until_.find(index);
  return known == needed_until_.end() || std::ranges::any_of(known->second, [&](const auto& need) {
           const auto start = starts_.find(need.first);
           return start == starts_.end() || start->second >= need.second;
         });
}

// The index's folder may also have objects of a writer that was interrupted.
Status Pruner::review(int64_t number, const std::vector<Bucket::Entry>& entries) {
  TRY_ASSIGN(const Decoded<Index> index,
             index_of(bucket_, entries.back(), get_whole(bucket_, entries.back())()));
  std::set<std::string_view> needed;
  Starts until;
  for (const auto& partition : index->partitions) {
    const auto start = starts_.find(partition.chain.chain_id);
    if (start == starts_.end()) continue;
    for (const auto& chunk : partition.chunks)
      if (chunk.to > start->second && needed.insert(index->objects[static_cast<size_t>(chunk.object)]).second)
        until.try_emplace(start->first, chunk.to);
  }
  TRY_ASSIGN(const std::vector<Bucket::Entry> objects, bucket_.list(data_folder(number)));
  std::vector<std::string> keys;
  for (const Bucket::Entry& object : objects)
    if (!needed.contains(object.key)) keys.push_back(object.key);
  TRY(remove_all(keys));
  needed_until_[number] = std::move(until);
  if (!needed.empty()) return {};
  for (const Bucket::Entry& entry : entries)
    TRY(bucket_.remove(entry.key)());  // the one that counts goes last
  needed_until_.erase(number);
  listed_.erase(number);
  return {};
}

}  // namespace moldau::backup
