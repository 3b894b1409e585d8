#include "replication/waits/fetch_watch.h"

#include <algorithm>
#include <utility>

namespace moldau {

void FetchWatch::begin_fetch(Instant now) {
  const std::lock_guard lock(mutex_);
  fetching_ = true;
  last_fetch_ = now;
}

void FetchWatch::end_fetch() {
  const std::lock_guard lock(mutex_);
  fetching_ = false;
  wake_ = nullptr;
}

void FetchWatch::take_changed(std::vector<TopicPartition>& into) {
  const std::lock_guard lock(mutex_);
  for (const TopicPartition& id : changed_) {
    const auto at = partitions_.find(id);
    if (at != partitions_.end() && std::exchange(at->second.changed, false)) into.push_back(id);
  }
  changed_.clear();
  bytes_ = 0;
  wake_ = nullptr;
}

io::Task FetchWatch::due_wake() {
  if (bytes_ < awaited_bytes_) return nullptr;
  return std::exchange(wake_, nullptr);
}

void FetchWatch::wait(int64_t bytes, io::Task wake) {
  std::unique_lock lock(mutex_);
  awaited_bytes_ = bytes;
  wake_ = std::move(wake);
  io::Task due = due_wake();
  lock.unlock();
  if (due) lane_.post(std::move(due));
}

// A listed partition keeps its entry, so that wanting it again doesn't list this watch twice.
void FetchWatch::forget(const TopicPartition& id) {
  const std::lock_guard lock(mutex_);
  const auto at = partitions_.find(id);
  if (at == partitions_.end()) return;
  if (!at->second.listed)
    partitions_.erase(at);
  else if (std::exchange(at->second.wanted, false))
    at->second.last_fetch = last_fetch_;
}

bool FetchWatch::before_read(const TopicPartition& id) {
  const std::lock_guard lock(mutex_);
  return !std::exchange(partitions_[id], Watched{.listed = true}).listed;
}

Instant FetchWatch::last_fetch(const TopicPartition& id) {
  const std::lock_guard lock(mutex_);
  const auto at = partitions_.find(id);
  return at == partitions_.end() || at->second.wanted ? last_fetch_ : at->second.last_fetch;
}

bool FetchWatch::note_change(const TopicPartition& id, int64_t bytes, bool last) {
  std::unique_lock lock(mutex_);
  Watched& watched = partitions_[id];
  if (!watched.wanted) {
    partitions_.erase(id);
    return false;
  }
  const bool stays = fetching_ && !last;
  watched.listed = stays;
  if (!std::exchange(watched.changed, true)) changed_.push_back(id);
  bytes_ = std::min(bytes_ + std::min(bytes, kAnyBytes), kAnyBytes);
  io::Task due = due_wake();
  lock.unlock();
  if (due) lane_.post(std::move(due));  // also on the same lane: the append goes on undisturbed
  return stays;
}

}  // namespace moldau
