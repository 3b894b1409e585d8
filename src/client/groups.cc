#include "client/groups.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/share_offsets.h"
#include "protocol/data/consumer_protocol_assignment.h"
#include "protocol/frame.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_fetch.h"

namespace moldau::client {
namespace {

std::optional<std::string> text(const std::optional<std::string_view>& from) {
  return from ? std::optional<std::string>(*from) : std::nullopt;
}

// What a consumer was assigned. Other kinds of groups have bytes of their own; nothing is shown of them.
std::map<std::string, std::vector<int32_t>> read_assignment(Bytes bytes) {
  std::map<std::string, std::vector<int32_t>> out;
  protocol::ConsumerProtocolAssignment assignment;
  if (!decode_consumer_protocol(bytes, assignment)) return out;
  for (const auto& topic : assignment.assigned_partitions) {
    auto& partitions = out[std::string(topic.topic)];
    partitions.assign(topic.partitions.begin(), topic.partitions.end());
  }
  return out;
}

template <class Request>
Result<GroupInfo> describe_with(Cluster& cluster, const std::string& name, const Request& request) {
  TRY_ASSIGN(const auto reply,
             ask_coordinator(cluster, name, request, first_error<typename Request::Response>));
  if (reply->groups.empty()) return fail(ErrorCode::kGroupIdNotFound);
  return read_group(reply->groups.front());
}

// What consumer, share and streams groups have in common. `complete(from, member)` adds the rest of a member.
Result<GroupInfo> read_members(const auto& group, const char* type, std::string_view assignor,
                               const auto& complete) {
  const std::string name(group.group_id);
  if (group.error_code != 0)
    return std::unexpected(answer_error(name, group.error_code, group.error_message));
  GroupInfo out{name, type, std::string(group.group_state), std::string(assignor), {}, {}};
  for (const auto& from : group.members) {
    out.members.push_back(
        {std::string(from.member_id), std::string(from.client_id), std::string(from.client_host)});
    complete(from, out.members.back());
  }
  return out;
}

void add_assigned_partitions(const auto& from, GroupMember& member) {
  for (const auto& topic : from.assignment.topic_partitions)
    member.assignment[std::string(topic.topic_name)] = topic.partitions;
}

std::vector<std::string> task_names(
    const std::vector<protocol::StreamsGroupDescribeResponse::TaskIds>& tasks) {
  std::vector<std::string> names;
  for (const auto& ids : tasks)
    for (const int32_t partition : ids.partitions)
      names.push_back(fmt::format("{}_{}", ids.subtopology_id, partition));
  return names;
}

}  // namespace

// ---- consumer groups (KIP-848), share groups (KIP-932) and streams groups (KIP-1071)

Result<GroupInfo> read_group(const protocol::ConsumerGroupDescribeResponse::DescribedGroup& group) {
  return read_members(group, "consumer", group.assignor_name, [](const auto& from, GroupMember& member) {
    member.instance_id = text(from.instance_id);
    add_assigned_partitions(from, member);
  });
}

Result<GroupInfo> read_group(const protocol::ShareGroupDescribeResponse::DescribedGroup& group) {
  return read_members(group, "share", group.assignor_name,
                      [](const auto& from, GroupMember& member) { add_assigned_partitions(from, member); });
}

Result<GroupInfo> read_group(const protocol::StreamsGroupDescribeResponse::DescribedGroup& group) {
  std::map<std::string_view, std::vector<std::string_view>> inputs;  // topics by subtopology
  if (group.topology && group.topology->subtopologies) {
    for (const auto& subtopology : *group.topology->subtopologies) {
      auto& topics = inputs[subtopology.subtopology_id] = subtopology.source_topics;
      for (const auto& topic : subtopology.repartition_source_topics) topics.push_back(topic.name);
    }
  }
  return read_members(
      group, "streams", group.assignor_name.value_or(""), [&](const auto& from, GroupMember& member) {
        member.instance_id = text(from.instance_id);
        member.tasks =
            StreamsTasks{std::string(from.process_id), task_names(from.assignment.active_tasks),
                         task_names(from.assignment.standby_tasks), task_names(from.assignment.warmup_tasks)};
        for (const auto& tasks : from.assignment.active_tasks)
          for (const std::string_view topic : inputs[tasks.subtopology_id])
            member.assignment[std::string(topic)] = tasks.partitions;
      });
}

// ---- the classic protocol

Result<GroupInfo> read_group(const protocol::DescribeGroupsResponse::DescribedGroup& group) {
  const std::string name(group.group_id);
  if (group.error_code != 0)
    return std::unexpected(
        answer_error(fmt::format("group {}", name), group.error_code, group.error_message));
  GroupInfo out{name, "classic", std::string(group.group_state), std::string(group.protocol_data),
                {},   {},        !group.protocol_type.empty()};
  for (const auto& from : group.members) {
    out.members.push_back({std::string(from.member_id), std::string(from.client_id),
                           std::string(from.client_host), text(from.group_instance_id),
                           group.protocol_type == "consumer"
                               ? read_assignment(from.member_assignment)
                               : std::map<std::string, std::vector<int32_t>>{}});
  }
  if (out.state == "Dead")  // what brokers before DescribeGroups v6 say of a group that isn't there
    return fail(ErrorCode::kGroupIdNotFound, fmt::format("group {} not found", name));
  return out;
}

Result<GroupInfo> describe_group(Cluster& cluster, const std::string& name) {
  auto found =
      describe_any_kind(name, [&](const auto& request) { return describe_with(cluster, name, request); });
  if (!found) return found;
  TRY_ASSIGN(found->coordinator, cluster.coordinator(name));
  return found;
}

void add_users(Cluster& cluster, GroupInfo& group) {
  if (group.members.empty()) return;
  const auto reply = cluster.ask_broker(
      group.coordinator, protocol::DescribeGroupsRequest{.groups = {group.name}, .report_users = true},
      cluster.short_timeout(), {5, protocol::DescribeGroupsRequest::kVersions.last});
  if (!reply || reply->message.groups.empty()) return;
  std::map<std::string_view, std::string_view> users;
  for (const auto& user : reply->message.groups.front().users) users[user.member_id] = user.principal;
  for (GroupMember& member : group.members)
    if (const auto found = users.find(member.id); found != users.end()) member.user = found->second;
}

Result<std::vector<ListedGroup>> list_groups(Cluster& cluster, std::vector<Error>& failures) {
  TRY(cluster.learn_brokers());
  std::vector<Cluster::Ask<protocol::ListGroupsRequest>> asks;
  for (const auto& [id, broker] : cluster.brokers()) asks.push_back({id, {}});
  const auto replies = cluster.ask_each(std::span<const Cluster::Ask<protocol::ListGroupsRequest>>(asks));
  std::vector<ListedGroup> out;
  for (size_t i = 0; i < replies.size(); ++i) {
    const auto& reply = replies[i];
    if (!reply) {
      failures.push_back(reply.error());
      continue;
    }
    if ((*reply)->error_code != 0) {
      failures.push_back(answer_error(fmt::format("broker {}", asks[i].broker.value), (*reply)->error_code));
      continue;
    }
    add_listed_groups(reply->message, asks[i].broker, out);
  }
  std::ranges::sort(out, {}, &ListedGroup::name);
  return out;
}

void add_listed_groups(const protocol::ListGroupsResponse& response, BrokerId coordinator,
                       std::vector<ListedGroup>& groups) {
  for (const auto& group : response.groups)
    groups.push_back({std::string(group.group_id), std::string(group.group_type),
                      std::string(group.protocol_type), std::string(group.group_state), coordinator});
}

// ---- offsets

namespace {

template <class Topics>
Status take_offsets(const std::string& group, const Topics& topics,
                    std::map<TopicPartitionName, int64_t>& out) {
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != 0)
        return std::unexpected(
            answer_error(fmt::format("group {}, {}-{}", group, topic.name, partition.partition_index),
                         partition.error_code));
      if (partition.committed_offset >= 0)
        out[{std::string(topic.name), partition.partition_index}] = partition.committed_offset;
    }
  }
  return {};
}

ErrorCode offset_fetch_error(const protocol::OffsetFetchResponse& r) {
  return static_cast<ErrorCode>(r.groups.empty() ? r.error_code : r.groups.front().error_code);
}

}  // namespace

protocol::OffsetFetchRequest offset_fetch_request(const std::string& group) {
  protocol::OffsetFetchRequest request;
  request.group_id = group;
  request.topics.reset();
  auto& asked = request.groups.emplace_back();
  asked.group_id = group;
  asked.topics.reset();
  return request;
}

Result<std::map<TopicPartitionName, int64_t>> committed_offsets(Cluster& cluster, const std::string& group) {
  TRY_ASSIGN(const auto reply, ask_coordinator(cluster, group, offset_fetch_request(group),
                                               offset_fetch_error, kOffsetFetchVersions));
  return read_committed_offsets(group, reply.message);
}

Result<std::map<TopicPartitionName, int64_t>> stable_offsets(Cluster& cluster, const std::string& group,
                                                             const std::set<TopicPartitionName>& partitions) {
  protocol::OffsetFetchRequest request = offset_fetch_request(group);
  request.require_stable = true;
  const auto list = [&](auto& topics) {
    for (const auto& [topic, index] : partitions) {
      if (topics.empty() || topics.back().name != topic) topics.emplace_back().name = topic;
      topics.back().partition_indexes.push_back(index);
    }
  };
  list(request.topics.emplace());
  list(request.groups.front().topics.emplace());
  TRY_ASSIGN(const auto reply,
             ask_coordinator(cluster, group, request, offset_fetch_error, kOffsetFetchVersions));
  return read_committed_offsets(group, reply.message);
}

Result<std::map<TopicPartitionName, int64_t>> read_committed_offsets(
    const std::string& group, const protocol::OffsetFetchResponse& response) {
  if (const ErrorCode error = offset_fetch_error(response); error != ErrorCode::kNone)
    return std::unexpected(
        answer_error(fmt::format("offsets of group {}", group), static_cast<int16_t>(error)));
  std::map<TopicPartitionName, int64_t> out;
  TRY(take_offsets(group, response.topics, out));
  for (const auto& answered : response.groups) TRY(take_offsets(group, answered.topics, out));
  return out;
}

Result<GroupOffsets> group_offsets(Cluster& cluster, const GroupInfo& group) {
  if (group.is_share()) return share_offsets(cluster, group.name);
  TRY_ASSIGN(auto committed, committed_offsets(cluster, group.name));
  return GroupOffsets{std::move(committed)};
}

std::set<TopicPartitionName> GroupOffsets::partitions() const {
  std::set<TopicPartitionName> names;
  for (const auto& [name, offset] : committed) names.insert(names.end(), name);
  for (const auto& [name, reported] : share_lags) names.insert(name);
  return names;
}

Status GroupOffsets::check_known(std::span<const TopicPartitionName> names) const {
  for (const TopicPartitionName& name : names)
    if (const auto at = errors.find(name); at != errors.end()) return std::unexpected(at->second);
  return {};
}

std::map<TopicPartitionName, GroupPartition> partitions_of_group(const GroupInfo& group,
                                                                 const GroupOffsets& offsets) {
  std::map<TopicPartitionName, GroupPartition> all;
  for (const auto& [name, offset] : offsets.committed)
    all.emplace_hint(all.end(), name, GroupPartition{offset, {}});
  for (const auto& [name, lag] : offsets.share_lags) all.try_emplace(name);
  for (size_t i = 0; i < group.members.size(); ++i) {
    for (const auto& [topic, partitions] : group.members[i].assignment) {
      for (const int32_t index : partitions) {
        GroupPartition& partition = all[{topic, index}];
        ++partition.member_count;
        if (!group.is_share()) partition.member = i;
      }
    }
  }
  return all;
}

std::set<std::string> topics_read_whole(const GroupInfo& group, const GroupOffsets& offsets) {
  std::set<std::string> topics;
  if (group.is_share() || !group.subscribes)
    return topics;  // a share group's coordinator lists its partitions
  for (const GroupMember& member : group.members)
    for (const auto& entry : member.assignment) topics.insert(entry.first);
  if (topics.empty())
    for (const auto& entry : offsets.committed) topics.insert(topics.end(), entry.first.topic);
  return topics;
}

protocol::OffsetCommitRequest commit_request(const std::string& group,
                                             const std::map<TopicPartitionName, int64_t>& offsets) {
  protocol::OffsetCommitRequest request;
  request.group_id = group;
  for (const auto& [name, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().name != name.topic)
      request.topics.emplace_back().name = name.topic;
    request.topics.back().partitions.push_back({name.partition, offset, -1, ""});
  }
  return request;
}

ErrorCode first_commit_error(const protocol::OffsetCommitResponse& response) {
  for (const auto& topic : response.topics)
    for (const auto& partition : topic.partitions)
      if (partition.error_code != 0) return static_cast<ErrorCode>(partition.error_code);
  return ErrorCode::kNone;
}

Status commit_offsets(Cluster& cluster, const std::string& group,
                      const std::map<TopicPartitionName, int64_t>& offsets) {
  TRY_ASSIGN(const auto reply, ask_coordinator(cluster, group, commit_request(group, offsets),
                                               first_commit_error, kOffsetCommitVersions));
  const ErrorCode error = first_commit_error(reply.message);
  if (error == ErrorCode::kNone) return {};
  if (error == ErrorCode::kUnknownMemberId || error == ErrorCode::kRebalanceInProgress)
    return fail(error, fmt::format("group {} has members; stop them first", group));
  return std::unexpected(answer_error(fmt::format("group {}", group), static_cast<int16_t>(error)));
}

}  // namespace moldau::client
