#include "operations/admin/topic_summaries.h"

#include <algorithm>

#include "operations/admin/reassignments.h"
#include "operations/admin/replica_usage.h"
#include "operations/admin/topic_changes.h"

namespace moldau::client {

int64_t count_placeholders(const PartitionInfo& partition) {
  return std::ranges::count_if(partition.replicas, [](int32_t id) { return id < 0; });
}

TopicSummaries summarize_topics(Cluster& cluster, const std::vector<TopicInfo>& topics,
                                std::optional<Duration> wait_for_sizes) {
  ReplicaUsage usage = wait_for_sizes ? read_replica_usage(cluster, *wait_for_sizes, topics) : ReplicaUsage();
  std::set<BrokerId> unresponsive;
  for (const auto& entry : usage.failures) unresponsive.emplace(entry.first);
  const auto factors = replication_factors(cluster, topics, unresponsive);
  TopicSummaries all;
  all.topics.reserve(topics.size());
  for (const TopicInfo& topic : topics) {
    TopicSummary summary{topic.internal || is_system_topic(topic.name),
                         static_cast<int64_t>(factors.at(topic.name))};
    if (wait_for_sizes) {
      summary.size = usage.size_of(topic);
      summary.size_of_all_replicas =
          usage.sum(topic.name, topic.partitions, &ReplicaUsage::Replica::partition_size);
    }
    for (const PartitionInfo& partition : topic.partitions) {
      const int64_t placeholders = count_placeholders(partition);
      summary.placeholders += placeholders;
      summary.offline += partition.has_leader() ? 0 : 1;
      if (partition.has_leader() && std::ssize(partition.isr) + placeholders < std::ssize(partition.replicas))
        ++summary.lagging;
    }
    all.topics.push_back(summary);
  }
  all.failures = std::move(usage.failures);
  return all;
}

}  // namespace moldau::client
