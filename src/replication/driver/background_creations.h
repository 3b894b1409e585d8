// BackgroundCreations: logs of new partitions that another broker leads. They are created a few at a time for each log
// directory, and no metadata change waits for them. Owner: the control lane.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "replication/logs/hosted_logs.h"

namespace moldau {

struct LogCreation {
  TopicPartition id;
  HostedLog hosted;
  LogOpen how;
};

class BackgroundCreations {
 public:
  using Create = std::function<void(LogCreation, io::Task done)>;
  BackgroundCreations(size_t roots, Create create) : roots_(roots), create_(std::move(create)) {}

  void add(LogCreation creation) {
    const TopicPartition id = creation.id;
    Root& root = roots_[creation.hosted.place.root];
    root.queue.emplace(id, std::move(creation));
  }
  void start() {
    for (Root& root : roots_) start(root);
  }
  // Takes the partition out of the queue. Returns false if it is being created; then `created` runs afterwards.
  bool cancel(const TopicPartition& id, io::Task created) {
    const auto root = root_of(id);
    if (!root || roots_[*root].queue.erase(id) > 0) return true;
    roots_[*root].waiting.emplace(id, std::move(created));
    return false;
  }
  std::map<TopicPartition, LogCreation> cancel_queued(size_t root) {
    return std::exchange(roots_[root].queue, {});
  }

  size_t queued(size_t root) const { return roots_[root].queue.size(); }
  std::optional<size_t> root_of(const TopicPartition& id) const {
    for (size_t root = 0; root < roots_.size(); ++root)
      if (roots_[root].running.contains(id) || roots_[root].queue.contains(id)) return root;
    return std::nullopt;
  }
  std::vector<TopicPartition> of_topic(const Uuid& topic_id) const {
    std::vector<TopicPartition> ids;
    for (const Root& root : roots_) {
      for (auto at = root.queue.lower_bound({topic_id, PartitionId(INT32_MIN)});
           at != root.queue.end() && at->first.topic_id == topic_id; ++at)
        ids.push_back(at->first);
      for (const TopicPartition& id : root.running)
        if (id.topic_id == topic_id) ids.push_back(id);
    }
    return ids;
  }

 private:
  static constexpr size_t kMaxRunning = DataDirectories::kCreatedTogether / 2;  // the rest is for leaders
  struct Root {
    std::map<TopicPartition, LogCreation> queue;
    std::set<TopicPartition> running;
    std::multimap<TopicPartition, io::Task> waiting;
  };

  void start(Root& root) {
    while (root.running.size() < kMaxRunning && !root.queue.empty()) {
      LogCreation creation = std::move(root.queue.extract(root.queue.begin()).mapped());
      const TopicPartition id = creation.id;
      root.running.insert(id);
      create_(std::move(creation), [this, &root, id] {
        root.running.erase(id);
        while (auto waiting = root.waiting.extract(id)) waiting.mapped()();
        start(root);
      });
    }
  }

  std::vector<Root> roots_;
  Create create_;
};

}  // namespace moldau
