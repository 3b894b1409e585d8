// Creates, grows and deletes topics.
#pragma once
#include "client/topics.h"

namespace moldau::client {

struct NewTopic {
  std::string name;
  int32_t partitions = -1, replication_factor = -1;  // -1: the cluster's default
  std::vector<std::vector<int32_t>> replicas{};      // by partition; they replace the two numbers
  std::vector<std::pair<std::string, std::optional<std::string>>> configs{};
};

struct TopicOutcome {
  std::string name;
  int16_t error_code = 0;
  std::optional<std::string> error_message;
  Uuid id{};                                         // these three only of a creation
  int32_t partitions = -1, replication_factor = -1;  // -1: the cluster does not say

  bool is(ErrorCode code) const { return error_code == static_cast<int16_t>(code); }
};
using TopicOutcomes = Result<std::vector<TopicOutcome>>;

TopicOutcomes create_topics(Cluster& cluster, std::span<const NewTopic> topics, bool validate_only);
// Each topic with its new number of partitions.
TopicOutcomes grow_topics(Cluster& cluster, std::span<const std::pair<std::string, int32_t>> topics,
                          bool validate_only);
// A topic whose id is not zero is deleted only if it still has that id.
TopicOutcomes delete_topics(Cluster& cluster, std::span<const std::pair<std::string, Uuid>> topics);

// The brokers keep their own state in it.
bool is_system_topic(std::string_view name);
// One sentence for each such topic.
std::vector<std::string> losses_by_deletion(std::span<const std::string> names);

}  // namespace moldau::client
