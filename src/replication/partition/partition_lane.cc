#include "replication/partition/partition_lane.h"

#include <algorithm>
#include <utility>

#include "replication/partition/lane_fetch.h"

namespace moldau {

PartitionLane::PartitionLane(io::Lane& lane, io::BlockingPool& pool, io::Logger& logger, BrokerId self,
                             size_t open_files, size_t tail_cache_bytes)
    : host_(new PartitionHost{lane, pool, logger, self, FileCache(open_files), TailCache(tail_cache_bytes)}) {
}

PartitionLane::~PartitionLane() {
  for (const auto& [id, partition] : partitions_) partition->drop_callbacks();
  for (const auto& [key, partition] : std::exchange(host_->retiring, {})) partition->drop_callbacks();
}

void PartitionLane::add(std::shared_ptr<Partition> partition) {
  const TopicPartition id = partition->identity().id;
  remove(id);
  offline_.erase(id);
  by_id_.emplace(id, partition);
  partitions_.emplace(id, std::move(partition));
}

void PartitionLane::remove(const TopicPartition& id) {
  ++host_->news;
  by_id_.erase(id);
  if (const auto removed = partitions_.extract(id)) removed.mapped()->watches().release_fetches();
}

std::shared_ptr<Partition> PartitionLane::find(const TopicPartition& id) const {
  const auto at = by_id_.find(id);
  return at == by_id_.end() ? nullptr : at->second;
}

void PartitionLane::set_offline(const TopicPartition& id, bool offline) {
  ++host_->news;
  if (offline)
    offline_.insert(id);
  else
    offline_.erase(id);
}

void PartitionLane::start_upkeep(Duration interval) {
  upkeep_ = lane().after(interval, [this, interval] {
    for_each([](const std::shared_ptr<Partition>& partition) { partition->appender().expire_producers(); });
    start_upkeep(interval);
  });
}

void PartitionLane::start_watching_followers() {
  constexpr Duration kMinInterval = std::chrono::milliseconds(10);  // replica.lag.time.max.ms may be 0
  lag_timer_ = lane().after(std::max(host_->max_lag / 2, kMinInterval), [this] {
    for_each([](const std::shared_ptr<Partition>& partition) { partition->role().shrink_isr(); });
    start_watching_followers();
  });
}

void PartitionLane::start_noting_awake() {
  host_->lease.note_awake(lane().clock().now());
  awake_timer_ = lane().after(LeaderLease::awake_interval(), [this] { start_noting_awake(); });
}

void PartitionLane::fetch(std::shared_ptr<const ports::FetchRequest> request, Indexes parts, bool first,
                          const std::shared_ptr<FetchWatch>& watch, ports::FetchDone done) {
  ASSERT(lane().inside());
  for (const uint32_t index : parts) {
    const TopicPartition& id = request->parts[index].partition;
    if (!watch->before_read(id)) continue;
    if (const auto partition = find(id))
      partition->watches().add_watch(watch);
    else
      watch->note_change(id, FetchWatch::kAnyBytes, true);  // it may be there when its turn comes
  }
  LaneFetch::start(*this, std::move(request), std::move(parts), first, std::move(done));
}

}  // namespace moldau
