// KeptLogs: the logs of deleted topics that can still be undeleted (docs/internals/undelete.md). Owner: the control lane.
//
// Invariants
//   ClosedFirst    an open log is synced and closed before it is renamed, because no journal or witness covers it afterwards
//   LiveDataFirst  a disk that nears its reserve drops kept logs, those of the earliest deletion first
#pragma once
#include <map>
#include <memory>
#include <vector>

#include "io/lifetime.h"
#include "metadata/cluster_image.h"
#include "ports/kept_logs.h"
#include "replication/logs/hosted_logs.h"
#include "replication/replica/delayed_removals.h"

namespace moldau {

class KeptLogs final : public ports::KeptLogsPort {
 public:
  using Place = DataDirectories::Place;
  struct Parts {
    io::Lane& lane;
    io::Logger& logger;
    DataDirectories& directories;
    std::function<void(size_t root, const Error&)> fail_root;
    std::function<void(const Place&, const std::string& why)> on_stray;  // may be empty
  };
  explicit KeptLogs(Parts parts);

  // One attempt: `done` says whether the name is free. `was_closed`: `log` is null, and the last stop has closed it.
  void keep(const TopicPartition& id, const Place& place, std::unique_ptr<Log> log, bool was_closed,
            DataDirectories::Done done);
  bool empty() const { return entries_.empty(); }
  bool has(const TopicPartition& id) const;
  // If there are several, the one in `preferred_root`. The caller moves it back.
  Place take(const TopicPartition& id, std::optional<size_t> preferred_root);
  void put_back(const TopicPartition& id, const Place& place) { add(id, place); }

  // Drops the logs that can no longer return. `is_awaited`: a replica of the image has no open log yet.
  void review(const ClusterImage& image, const std::function<bool(const TopicPartition&)>& is_awaited);
  // Only those of topics that the last review() saw as deleted.
  void free_space(size_t root, int64_t bytes);
  int64_t bytes(size_t root) const;
  void stop() { stopped_ = true; }

  void describe(io::Lane& from, std::move_only_function<void(Sizes)> done) override;

 private:
  using Key = std::pair<TopicPartition, size_t>;  // with the root
  struct Entry {
    std::string name{};  // empty while it is being closed and renamed
    int64_t bytes = -1;
  };
  struct Closing {
    TopicPartition id;
    Place place;
    DataDirectories::Done done;
  };
  struct Root {
    std::vector<Closing> waiting;
    std::vector<std::unique_ptr<Log>> logs;  // of `waiting`
    bool is_closing = false;
  };
  struct Deletion {
    Uuid id;
    std::string name;
  };

  void close_waiting(size_t root);
  void rename(Closing closing, bool was_closed);
  void add(const TopicPartition& id, const Place& place);
  void drop(const Place& place);

  Parts p_;
  std::map<Key, Entry> entries_;
  std::vector<Root> roots_;
  std::vector<Deletion> deletions_;  // the earliest first
  DelayedRemovals retries_{p_.lane};
  bool stopped_ = false;
  io::Lifetime lifetime_;
};

}  // namespace moldau
