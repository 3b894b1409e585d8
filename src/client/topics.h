// Topics as metadata has them, and offsets of their partitions.
#pragma once
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/uuid.h"
#include "client/cluster.h"

namespace moldau::client {

struct PartitionInfo {
  int32_t index = 0;
  BrokerId leader = kNoBroker;
  int32_t leader_epoch = -1;
  std::vector<int32_t> replicas, isr, offline;

  bool has_leader() const { return leader.value >= 0; }
  bool under_replicated() const { return isr.size() < replicas.size(); }
};

struct TopicInfo {
  std::string name;
  Uuid id;
  bool internal = false;
  ErrorCode error = ErrorCode::kNone;
  std::vector<PartitionInfo> partitions;  // by index

  const PartitionInfo* partition(int32_t index) const;
};

// find_partition() for many partitions: consecutive ones of a topic need no search.
class PartitionFinder {
 public:
  explicit PartitionFinder(std::span<const TopicInfo> topics) : topics_(topics), last_(topics.end()) {}
  const PartitionInfo* find(std::string_view topic, int32_t index);

 private:
  std::span<const TopicInfo> topics_;
  std::span<const TopicInfo>::iterator last_;
};

// `topics` is sorted by name. Null: there is no such partition.
const PartitionInfo* find_partition(const std::vector<TopicInfo>& topics, std::string_view topic,
                                    int32_t index);

std::vector<TopicInfo> read_topics(const protocol::MetadataResponse& response);  // by name
// Both by name. A topic that isn't there comes with its error.
Result<std::vector<TopicInfo>> all_topics(Cluster& cluster);
Result<std::vector<TopicInfo>> named_topics(Cluster& cluster, std::span<const std::string> names);
// One that is there; waits for it if its leaders are still being elected. Error: a sentence with the name.
Result<TopicInfo> existing_topic(Cluster& cluster, const std::string& name);
// Before a request that creates so many partitions. Its response waits for their logs, so the timeout then applies to each 1,000.
void expect_new_partitions(Cluster& cluster, int64_t count);
// After a change of topics: waits until the broker that answers Metadata requests shows it, so that the next command finds it.
// Gives up silently after the cluster's short timeout, as the change itself has succeeded. Returns the topics as last seen.
std::vector<TopicInfo> wait_until_shown(Cluster& cluster, std::span<const std::string> names,
                                        const std::function<bool(const TopicInfo&)>& shows_change);
Error no_topic(const TopicInfo& topic);

inline constexpr int64_t kLatest = -1, kEarliest = -2;  // timestamps of ListOffsets

struct OffsetQuery {
  std::string topic;
  int32_t partition;
  int64_t timestamp;  // or kLatest, kEarliest
};
struct FoundOffset {
  ErrorCode error = ErrorCode::kNone;
  int64_t offset = -1;  // -1: no record is that young
  int64_t timestamp = -1;
  int32_t leader_epoch = -1;

  std::optional<int64_t> known() const {
    return error == ErrorCode::kNone ? std::optional(offset) : std::nullopt;
  }
};
// One answer a query; queries differ from each other. Leaders that moved are looked up again until the timeout is over; partitions without one have
// LEADER_NOT_AVAILABLE.
Result<std::vector<FoundOffset>> find_offsets(Cluster& cluster, std::span<const OffsetQuery> queries,
                                              bool read_committed = false);
// Like find_offsets(), but also waits for an election until the timeout is over.
Result<std::vector<FoundOffset>> await_offsets(Cluster& cluster, std::span<const OffsetQuery> queries,
                                               bool read_committed = false);
// Like find_offsets(), but a leader that cannot be reached within the cluster's short timeout is added to `unresponsive`,
// and its queries keep an error. A leader that is reached gets the whole timeout; exceeding that fails the call.
Result<std::vector<FoundOffset>> find_offsets_quickly(Cluster& cluster, std::span<const OffsetQuery> queries,
                                                      std::set<BrokerId>& unresponsive);
// One attempt, which waits for the cluster's short timeout. Skips the leaders in `unresponsive`, and adds those that do not
// respond. Their queries keep an error. `topics`: their metadata, if the caller has it.
Result<std::vector<FoundOffset>> find_offsets_once(Cluster& cluster, std::span<const OffsetQuery> queries,
                                                   std::set<BrokerId>& unresponsive,
                                                   const std::vector<TopicInfo>* topics = nullptr);

}  // namespace moldau::client
