// The logs that are open on this broker, and those that a start has found but not opened. Owner: the control lane.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "replication/logs/data_directories.h"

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
using HostedLogs = std::map<TopicPartition, HostedLog>;

struct FoundLogs {
  struct Entry {
    size_t root = 0;
    FoundLog log;
  };
  std::map<LogName, Entry> current;
  std::multimap<LogName, Entry> futures;

  explicit FoundLogs(const DataDirectories& directories) {
    for (size_t root = 0; root < directories.roots(); ++root) {
      for (const FoundLog& log : directories.root(root).found()) {
        const LogName name(log.parsed.topic, log.parsed.partition);
        if (log.parsed.kind == LogDirectoryKind::kLog) current.emplace(name, Entry{root, log});
        if (log.parsed.kind == LogDirectoryKind::kFuture) futures.emplace(name, Entry{root, log});
      }
    }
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
