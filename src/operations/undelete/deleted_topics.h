// Lists, undeletes and purges the deleted topics that a cluster keeps (docs/operate/topics.md).
#pragma once
#include <map>
#include <set>

#include "client/topics.h"

namespace moldau::client {

struct DeletedTopic {
  std::string name;
  Uuid id;
  WallMs deleted_ms = 0, expires_ms = 0;
  int32_t partitions = 0;
  std::optional<int64_t> size{};  // of the largest kept replica of each partition
  // No broker that has responded keeps a log of these that was in sync.
  std::vector<int32_t> missing_partitions{};
  std::map<BrokerId, std::vector<int32_t>> lost_logs{};
};

struct DeletedTopics {
  int64_t retention_ms = 0;          // for a topic that is deleted now
  std::vector<DeletedTopic> topics;  // by name, and the latest deletion first
  std::set<BrokerId> unresponsive;
};

// An empty name stands for all. UNSUPPORTED_VERSION: the cluster keeps no deleted topics.
Result<DeletedTopics> find_deleted_topics(Cluster& cluster, const std::string& name);

// What an undelete would do besides bringing `topic` back. Each sentence is empty if that does not apply.
struct UndeletePlan {
  DeletedTopic topic;
  Uuid replaced{};
  std::string replacement{}, loss{};
};
// With a zero `id`, the name must belong to one deleted topic only.
Result<UndeletePlan> plan_undelete(Cluster& cluster, const std::string& name, const Uuid& id);
Status undelete_topic(Cluster& cluster, const UndeletePlan& plan);
// Returns the partitions that cannot be read yet after `limit`.
std::vector<int32_t> await_undeleted(Cluster& cluster, const DeletedTopic& topic, Duration limit);

Status purge_topic(Cluster& cluster, const std::string& name, const Uuid& id);

}  // namespace moldau::client
