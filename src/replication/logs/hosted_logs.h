// The replicas of this broker, and the logs that a start has found but not opened. Owner: the control lane.
#pragma once
#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "replication/logs/data_directories.h"
#include "replication/start/placement.h"

namespace moldau {

// A directory or a lane that makes no progress for this long is taken as stalled, and work on the others goes on without it.
inline constexpr Duration kStalledAfter = std::chrono::seconds(2);
inline constexpr int64_t kRetryAfterShortageMs = 1000;

using LogName = std::pair<std::string, PartitionId>;  // as in directory names and checkpoint files

struct HostedLog {
  DataDirectories::Place place;
  std::string topic;
  size_t lane = 0;
};

// The state of each replica that the metadata gives to this broker.
class ReplicaTable {
 public:
  struct Entry {
    LogState state = LogState::kAbsent;
    HostedLog log;  // its place is known from kQueued on, and for kMissing
  };

  LogState state(const TopicPartition& id) const {
    const auto at = entries_.find(id);
    return at == entries_.end() ? LogState::kAbsent : at->second.state;
  }
  const HostedLog& log(const TopicPartition& id) const { return entries_.at(id).log; }
  // Null unless it is kHosted.
  const HostedLog* hosted(const TopicPartition& id) const {
    const auto at = entries_.find(id);
    return at != entries_.end() && at->second.state == LogState::kHosted ? &at->second.log : nullptr;
  }
  size_t count(LogState state) const { return counts_.at(std::to_underlying(state)); }
  const std::map<TopicPartition, Entry>& all() const { return entries_; }
  std::vector<TopicPartition> in_state(LogState state) const {
    std::vector<TopicPartition> ids;
    for (auto at = entries_.begin(); ids.size() < count(state); ++at)
      if (at->second.state == state) ids.push_back(at->first);
    return ids;
  }
  std::vector<TopicPartition> of_topic(const Uuid& topic_id) const {
    std::vector<TopicPartition> ids;
    for (auto at = entries_.lower_bound({topic_id, PartitionId(INT32_MIN)});
         at != entries_.end() && at->first.topic_id == topic_id; ++at)
      ids.push_back(at->first);
    return ids;
  }

  // Returns the former state. Without `log`, the entry keeps what it had.
  LogState set(const TopicPartition& id, LogState state, std::optional<HostedLog> log = std::nullopt) {
    const auto at = entries_.try_emplace(id).first;
    const LogState before = std::exchange(at->second.state, state);
    if (log) at->second.log = *std::move(log);
    if (before != LogState::kAbsent) --counts_.at(std::to_underlying(before));
    if (state == LogState::kAbsent)
      entries_.erase(at);
    else
      ++counts_.at(std::to_underlying(state));
    return before;
  }

 private:
  std::map<TopicPartition, Entry> entries_;
  std::array<size_t, std::to_underlying(LogState::kLost) + 1> counts_{};
};

struct FoundLogs {
  struct Entry {
    size_t root = 0;
    FoundLog log;
  };
  std::multimap<LogName, Entry> current, futures;

  explicit FoundLogs(const DataDirectories& directories) {
    for (size_t root = 0; root < directories.roots(); ++root) {
      for (const FoundLog& log : directories.root(root).found()) {
        const LogName name(log.parsed.topic, log.parsed.partition);
        if (log.parsed.kind == LogDirectoryKind::kLog) current.emplace(name, Entry{root, log});
        if (log.parsed.kind == LogDirectoryKind::kFuture) futures.emplace(name, Entry{root, log});
      }
    }
  }

  // The replica's log. Of several copies only the one in the `assigned` directory counts: the others are stale.
  const Entry* own(const LogName& name, const Uuid& topic_id, std::optional<size_t> assigned) const {
    const Entry* only = nullptr;
    size_t copies = 0;
    for (auto [at, end] = current.equal_range(name); at != end; ++at) {
      if (at->second.log.topic_id != topic_id) continue;
      if (at->second.root == assigned) return &at->second;
      only = &at->second;
      ++copies;
    }
    return copies == 1 ? only : nullptr;
  }

  bool has_future(const LogName& name, const Uuid& topic_id) const {
    const auto [first, end] = futures.equal_range(name);
    return std::any_of(first, end, [&](const auto& each) { return each.second.log.topic_id == topic_id; });
  }

  void erase(const LogName& name, size_t root) {
    for (auto [at, end] = current.equal_range(name); at != end; ++at)
      if (at->second.root == root) return static_cast<void>(current.erase(at));
  }

  // If there are several, the one in `preferred_root`.
  std::optional<Entry> take_future(const LogName& name, const Uuid& topic_id,
                                   std::optional<size_t> preferred_root) {
    auto chosen = futures.end();
    for (auto [at, end] = futures.equal_range(name); at != end; ++at)
      if (at->second.log.topic_id == topic_id &&
          (chosen == futures.end() || at->second.root == preferred_root))
        chosen = at;
    if (chosen == futures.end()) return std::nullopt;
    return std::move(futures.extract(chosen).mapped());
  }
};

}  // namespace moldau
