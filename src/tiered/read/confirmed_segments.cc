#include "tiered/read/confirmed_segments.h"

#include <fmt/format.h>

#include <utility>

#include "tiered/object_layout.h"
#include "tiered/read/remote_view.h"

namespace moldau::tiered {

void ConfirmedSegments::start(ports::ObjectStore& store, Catalog& catalog) {
  store_ = &store;
  catalog_ = &catalog;
  catalog.subscribe(
      [this](const TopicPartition& partition, const SegmentTable& before, const SegmentTable& now) {
        if (!replicas_.contains(partition)) return;
        now.for_each_removed_since(before, [&](const RemoteSegment& segment) {
          put(partition, segment, SegmentState::kDeleteFinished);
        });
        wake(partition);
      });
}

void ConfirmedSegments::close() {
  holds_.clear();
  keep_partitions([](const TopicPartition&) { return false; });
}

SegmentTable ConfirmedSegments::table(const TopicPartition& partition) const {
  const std::lock_guard lock(tables_mutex_);
  const auto found = tables_.find(partition);
  return found == tables_.end() ? SegmentTable() : found->second;
}

void ConfirmedSegments::put(const TopicPartition& partition, RemoteSegment segment, SegmentState state) {
  segment.state = state;
  SegmentTable changed = table(partition);
  changed.put(std::move(segment));
  const std::lock_guard lock(tables_mutex_);
  tables_[partition] = std::move(changed);
}

void ConfirmedSegments::track(const NamedPartition& partition, std::vector<EpochEntry> lineage,
                              Offset local_start) {
  Replica& replica = replicas_[partition.id];
  replica.topic = partition.topic;
  replica.lineage = std::move(lineage);
  replica.next = local_start;
  table(partition.id).for_each_finished(Offset(0), [&](const RemoteSegment& segment) {
    if (segment.end_offset >= local_start) return false;
    put(partition.id, segment, SegmentState::kDeleteFinished);
    return true;
  });
  wake(partition.id);
}

void ConfirmedSegments::keep_partitions(const std::function<bool(const TopicPartition&)>& is_hosted) {
  const auto is_gone = [&](const auto& entry) { return !is_hosted(entry.first); };
  if (std::erase_if(replicas_, is_gone) == 0) return;
  std::erase_if(lookups_, is_gone);
  std::erase_if(queue_, std::not_fn(is_hosted));
  start_lookups();
  const std::lock_guard lock(tables_mutex_);
  std::erase_if(tables_, is_gone);
}

void ConfirmedSegments::await_deletions(const Uuid& topic, int32_t partitions, Duration window) {
  keep_partitions([&](const TopicPartition& id) { return id.topic_id != topic; });
  for (TopicPartition id{topic, PartitionId(0)}; id.partition.value < partitions; ++id.partition.value) {
    const auto listed = catalog_->table(id);
    if (!listed || listed->empty()) continue;
    holds_.erase(id);
    holds_[id].segments = *listed;
    catch_up(id, [this, id, window] {
      holds_.at(id).window =
          // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): std::move_only_function frees its target
          runtime_.tier_lane().after(window, [this, id] { catch_up(id, [this, id] { release(id); }); });
    });
  }
}

void ConfirmedSegments::catch_up(const TopicPartition& partition, io::Task next) {
  auto done = [this, partition, next = std::move(next)](const Status& status) mutable {
    status ? next() : catch_up(partition, std::move(next));
  };
  catalog_->catch_up(partition, holds_.at(partition).lifetime.guard(std::move(done)));
}

void ConfirmedSegments::release(const TopicPartition& partition) {
  holds_.erase(partition);
  if (replicas_.contains(partition)) wake(partition);
}

std::string ConfirmedSegments::error() const {
  for (const auto& [partition, replica] : replicas_)
    if (!replica.error.empty()) return replica.error;
  return {};
}

void ConfirmedSegments::wake(const TopicPartition& partition) {
  if (!std::exchange(replicas_.at(partition).busy, true)) queue_.push_back(partition);
  start_lookups();
}

void ConfirmedSegments::start_lookups() {
  constexpr size_t kAtOnce = 4;
  for (; !queue_.empty() && lookups_.size() < kAtOnce; queue_.pop_front())
    look_up(queue_.front(), replicas_.at(queue_.front()));
}

void ConfirmedSegments::look_up(const TopicPartition& partition, Replica& replica) {
  const SegmentTable confirmed = table(partition);
  const SegmentTable listed = catalog_->table(partition).value_or(SegmentTable());
  replica.next = confirmed.covered_until(replica.lineage, replica.next);
  auto candidates = segments_at(listed, replica.lineage, replica.next);
  const auto hold = holds_.find(partition);
  std::erase_if(candidates, [&](const RemoteSegment* each) {
    if (hold != holds_.end() && hold->second.segments.get(each->end_offset, each->id)) return true;
    const RemoteSegment* seen = confirmed.get(each->end_offset, each->id);
    return seen && seen->epochs == each->epochs;
  });
  if (candidates.empty()) {
    replica.busy = false;
    replica.failures = 0;
    return replica.error.clear();
  }
  const RemoteSegment& segment = *candidates[replica.failures % candidates.size()];
  const std::string key = object_key(key_prefix_, {replica.topic, partition}, segment, ObjectKind::kManifest);
  lookups_[partition] = store_->get({.key = key, .length = 1}, [this, partition, segment](const auto& got) {
    const auto call = lookups_.extract(partition);
    got ? on_found(partition, segment) : on_failed(partition, got.error());
    start_lookups();
  });
}

void ConfirmedSegments::on_found(const TopicPartition& partition, const RemoteSegment& segment) {
  const auto listed = catalog_->table(partition);
  const RemoteSegment* now = listed ? listed->get(segment.end_offset, segment.id) : nullptr;
  if (now && now->state == SegmentState::kCopyFinished) put(partition, segment, now->state);
  Replica& replica = replicas_.at(partition);
  replica.failures = 0;
  replica.error.clear();
  queue_.push_back(partition);
}

void ConfirmedSegments::on_failed(const TopicPartition& partition, const ports::StoreError& error) {
  Replica& replica = replicas_.at(partition);
  replica.retry = runtime_.tier_lane().after(retry_delay_, [this, partition] {
    queue_.push_back(partition);
    start_lookups();
  });
  if (++replica.failures == 1) return;  // retention may just have deleted the segment
  replica.error = fmt::format(
      "{}-{} keeps its local segments from offset {}, because this broker cannot read their upload: {}. "
      "Check "
      "that all brokers have the same store and key prefix",
      replica.topic, partition.partition.value, replica.next.value, error.message);
  runtime_.logger().limited(io::Level::kWarn, "tiered", replica.error);
}

}  // namespace moldau::tiered
