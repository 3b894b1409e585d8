#include "operations/admin/overview.h"

#include <algorithm>

#include "client/topics.h"
#include "operations/admin/topic_changes.h"

namespace moldau::client {

Result<Reply<protocol::DescribeClusterResponse>> describe_cluster(Cluster& cluster,
                                                                  std::string_view subject) {
  protocol::DescribeClusterRequest request;
  request.include_fenced_brokers = true;
  TRY_ASSIGN(auto reply, cluster.ask(request));
  if (reply->error_code != 0)
    return std::unexpected(answer_error(subject, reply->error_code, reply->error_message));
  std::ranges::sort(reply.message.brokers, {},
                    &protocol::DescribeClusterResponse::DescribeClusterBroker::broker_id);
  return reply;
}

Result<int32_t> cluster_operations(Cluster& cluster) {
  TRY_ASSIGN(const auto reply,
             cluster.ask(protocol::DescribeClusterRequest{.include_cluster_authorized_operations = true}));
  if (reply->error_code != 0)
    return std::unexpected(answer_error("the cluster", reply->error_code, reply->error_message));
  return reply->cluster_authorized_operations;
}

Result<PartitionTotals> count_partitions(Cluster& cluster) {
  TRY_ASSIGN(const auto topics, all_topics(cluster));
  PartitionTotals counts;
  counts.topics = static_cast<int64_t>(topics.size());
  for (const TopicInfo& topic : topics) {
    counts.internal_topics += topic.internal || is_system_topic(topic.name);
    for (const PartitionInfo& partition : topic.partitions) {
      ++counts.partitions;
      counts.under_replicated += partition.under_replicated();
      const auto placeholders = std::ranges::count_if(partition.replicas, [](int32_t id) { return id < 0; });
      counts.placeholders += placeholders;
      counts.lacking_only_placeholders +=
          placeholders > 0 && std::ssize(partition.isr) + placeholders == std::ssize(partition.replicas);
      counts.without_leader += !partition.has_leader();
      ++counts.leaders[partition.leader];
      for (int32_t replica : partition.replicas) ++counts.replicas[BrokerId(replica)];
    }
  }
  return counts;
}

}  // namespace moldau::client
