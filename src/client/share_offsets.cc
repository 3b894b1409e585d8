#include "client/share_offsets.h"

#include <fmt/format.h>

#include "protocol/messages/delete_share_group_offsets.h"

namespace moldau::client {
namespace {

template <class Request>
Result<Reply<typename Request::Response>> change_share_group(Cluster& cluster, const std::string& group,
                                                             const Request& request) {
  const auto error_of = [](const auto& response) { return static_cast<ErrorCode>(response.error_code); };
  TRY_ASSIGN(auto reply, ask_coordinator(cluster, group, request, error_of));
  if (error_of(reply.message) == ErrorCode::kNonEmptyGroup)
    return fail(ErrorCode::kNonEmptyGroup, fmt::format("group {} has members; stop them first", group));
  if (reply->error_code != 0)
    return std::unexpected(answer_error("group " + group, reply->error_code, reply->error_message));
  return reply;
}

}  // namespace

protocol::DescribeShareGroupOffsetsRequest share_offsets_request(const std::string& group) {
  return {.groups = {{.group_id = group, .topics = std::nullopt}}};
}

Result<GroupOffsets> read_share_offsets(const DescribedShareOffsets& group) {
  if (group.error_code != 0)
    return std::unexpected(answer_error(fmt::format("offsets of group {}", group.group_id), group.error_code,
                                        group.error_message));
  GroupOffsets out;
  for (const auto& topic : group.topics) {
    for (const auto& partition : topic.partitions) {
      const TopicPartitionName name{std::string(topic.topic_name), partition.partition_index};
      std::optional<int64_t>& lag = out.share_lags[name];
      if (partition.error_code != 0) {
        out.errors[name] =
            answer_error(fmt::format("group {}, {}-{}", group.group_id, name.topic, name.partition),
                         partition.error_code, partition.error_message);
        continue;
      }
      if (partition.start_offset >= 0) out.committed[name] = partition.start_offset;
      if (partition.lag >= 0) lag = partition.lag;
    }
  }
  return out;
}

Result<GroupOffsets> read_share_offsets(const protocol::DescribeShareGroupOffsetsResponse& response) {
  if (response.groups.empty()) return fail(ErrorCode::kGroupIdNotFound, "the response names no group");
  return read_share_offsets(response.groups.front());
}

Result<GroupOffsets> share_offsets(Cluster& cluster, const std::string& group) {
  TRY_ASSIGN(const auto reply, ask_coordinator(cluster, group, share_offsets_request(group),
                                               first_error<protocol::DescribeShareGroupOffsetsResponse>));
  return read_share_offsets(reply.message);
}

protocol::AlterShareGroupOffsetsRequest alter_share_offsets_request(
    const std::string& group, const std::map<TopicPartitionName, int64_t>& offsets) {
  protocol::AlterShareGroupOffsetsRequest request{.group_id = group};
  for (const auto& [name, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().topic_name != name.topic)
      request.topics.emplace_back().topic_name = name.topic;
    request.topics.back().partitions.push_back({name.partition, offset});
  }
  return request;
}

Status alter_share_offsets(Cluster& cluster, const std::string& group,
                           const std::map<TopicPartitionName, int64_t>& offsets) {
  TRY_ASSIGN(const auto reply,
             change_share_group(cluster, group, alter_share_offsets_request(group, offsets)));
  for (const auto& topic : reply->responses)
    for (const auto& partition : topic.partitions)
      if (partition.error_code != 0)
        return std::unexpected(
            answer_error(fmt::format("group {}, {}-{}", group, topic.topic_name, partition.partition_index),
                         partition.error_code, partition.error_message));
  return {};
}

Status delete_share_offsets(Cluster& cluster, const std::string& group, const std::string& topic) {
  const protocol::DeleteShareGroupOffsetsRequest request{.group_id = group,
                                                         .topics = {{.topic_name = topic}}};
  TRY_ASSIGN(const auto reply, change_share_group(cluster, group, request));
  for (const auto& result : reply->responses)
    if (result.error_code != 0)
      return std::unexpected(answer_error(topic, result.error_code, result.error_message));
  return {};
}

}  // namespace moldau::client
