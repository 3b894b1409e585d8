#include "replication/replica/replication_quota.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

namespace moldau {
namespace {

std::optional<int32_t> number(std::string_view text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  int32_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

}  // namespace

ThrottledPartitions throttled_on(BrokerId self, std::string_view value) {
  ThrottledPartitions out;
  out.all = value == "*";
  while (!out.all && !value.empty()) {
    const size_t comma = std::min(value.find(','), value.size());
    const std::string_view pair = value.substr(0, comma);
    value.remove_prefix(std::min(comma + 1, value.size()));
    const size_t colon = pair.find(':');
    if (colon == pair.npos) continue;
    const auto partition = number(pair.substr(0, colon)), broker = number(pair.substr(colon + 1));
    if (partition && broker == self.value) out.some.insert(PartitionId(*partition));
  }
  return out;
}

void ReplicationQuota::set_limit(int64_t bytes_per_second) {
  const std::lock_guard lock(mutex_);
  limit_ = bytes_per_second;
  look_whether_active();
}

void ReplicationQuota::set_throttled(const Uuid& topic, ThrottledPartitions which) {
  const std::lock_guard lock(mutex_);
  if (which.none())
    throttled_.erase(topic);
  else
    throttled_.insert_or_assign(topic, std::move(which));
  look_whether_active();
}

void ReplicationQuota::look_whether_active() {
  active_ = limit_ != kNoLimit && !throttled_.empty();
  if (!active_) windows_.clear();
}

bool ReplicationQuota::is_throttled(const TopicPartition& id) const {
  if (!active_.load(std::memory_order_relaxed)) return false;
  const std::lock_guard lock(mutex_);
  const auto at = throttled_.find(id.topic_id);
  return at != throttled_.end() && (at->second.all || at->second.some.contains(id.partition));
}

void ReplicationQuota::record(int64_t bytes, Instant now) {
  if (!active_.load(std::memory_order_relaxed)) return;
  const std::lock_guard lock(mutex_);
  forget_before(now);
  if (windows_.empty() || now - windows_.back().begin >= window_) windows_.push_back({now});
  if (windows_.size() > static_cast<size_t>(most_)) windows_.pop_front();
  windows_.back().bytes += bytes;
}

bool ReplicationQuota::is_exceeded(Instant now) {
  if (!active_.load(std::memory_order_relaxed)) return false;
  const std::lock_guard lock(mutex_);
  forget_before(now);
  if (windows_.empty()) return false;
  int64_t bytes = 0;
  for (const Window& window : windows_) bytes += window.bytes;
  const Duration elapsed = std::max(now - windows_.front().begin, window_);
  const double seconds = std::chrono::duration<double>(elapsed).count();
  return static_cast<double>(bytes) > static_cast<double>(limit_) * seconds;
}

void ReplicationQuota::forget_before(Instant now) {
  while (!windows_.empty() && now - windows_.front().begin >= most_ * window_) windows_.pop_front();
}

}  // namespace moldau
