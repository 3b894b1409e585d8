// The figures that lists show for each topic.
#pragma once
#include "client/topics.h"

namespace moldau::client {

struct TopicSummary {
  bool internal = false;
  int64_t replication_factor = 0;  // see replication_factors()
  int64_t offline = 0;             // partitions without a leader
  int64_t lagging = 0;             // partitions with a leader, and with a broker outside the ISR
  int64_t placeholders = 0;
  std::optional<int64_t> size{};  // of each partition's largest replica that is in sync
  std::optional<int64_t> size_of_all_replicas{};
};

struct TopicSummaries {
  std::vector<TopicSummary> topics;   // in the order of the argument
  std::map<int32_t, Error> failures;  // the brokers whose sizes are missing
};

int64_t count_placeholders(const PartitionInfo& partition);
// `wait_for_sizes`: how long each broker gets. Nullopt: the sizes are not read.
TopicSummaries summarize_topics(Cluster& cluster, const std::vector<TopicInfo>& topics,
                                std::optional<Duration> wait_for_sizes);

}  // namespace moldau::client
