#include "operations/admin/group_changes.h"

#include "client/share_offsets.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_delete.h"

namespace moldau::client {
namespace {

PartitionErrors partition_errors(const auto& topics) {
  PartitionErrors errors;
  for (const auto& topic : topics)
    for (const auto& partition : topic.partitions)
      errors[{std::string(topic.name), partition.partition_index}] = ErrorCode{partition.error_code};
  return errors;
}

}  // namespace

Result<PartitionErrors> store_offsets(Cluster& cluster, const GroupInfo& group,
                                      const std::map<TopicPartitionName, int64_t>& offsets) {
  if (!group.is_share()) {
    TRY_ASSIGN(const auto reply, cluster.ask_broker(group.coordinator, commit_request(group.name, offsets),
                                                    std::nullopt, kOffsetCommitVersions));
    return partition_errors(reply->topics);
  }
  TRY_ASSIGN(const auto reply,
             cluster.ask_broker(group.coordinator, alter_share_offsets_request(group.name, offsets)));
  PartitionErrors errors;
  for (const auto& entry : offsets) errors[entry.first] = ErrorCode{reply->error_code};
  for (const auto& topic : reply->responses)
    for (const auto& partition : topic.partitions)
      if (partition.error_code != 0)
        errors[{std::string(topic.topic_name), partition.partition_index}] = ErrorCode{partition.error_code};
  return errors;
}

Result<ErrorCode> delete_group(Cluster& cluster, BrokerId coordinator, const std::string& group) {
  TRY_ASSIGN(const auto reply,
             cluster.ask_broker(coordinator, protocol::DeleteGroupsRequest{.groups_names = {group}}));
  return reply->results.empty() ? ErrorCode::kUnknownServerError
                                : ErrorCode{reply->results.front().error_code};
}

Result<PartitionErrors> delete_offsets(Cluster& cluster, const std::string& group,
                                       std::span<const TopicPartitionName> partitions) {
  protocol::OffsetDeleteRequest request;
  request.group_id = group;
  for (const auto& [topic, index] : partitions) {
    if (request.topics.empty() || request.topics.back().name != topic)
      request.topics.emplace_back().name = topic;
    request.topics.back().partitions.push_back({index});
  }
  const auto error_of = [](const protocol::OffsetDeleteResponse& response) {
    return ErrorCode{response.error_code};
  };
  TRY_ASSIGN(const auto reply, ask_coordinator(cluster, group, request, error_of));
  if (reply->error_code != 0) return std::unexpected(answer_error("group " + group, reply->error_code));
  return partition_errors(reply->topics);
}

}  // namespace moldau::client
