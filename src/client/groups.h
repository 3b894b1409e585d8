// Groups of all kinds: what their coordinators know.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/cluster.h"
#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/offset_fetch.h"
#include "protocol/messages/share_group_describe.h"
#include "protocol/messages/streams_group_describe.h"

namespace moldau::protocol {
struct ListGroupsResponse;
struct OffsetCommitRequest;
struct OffsetCommitResponse;
}  // namespace moldau::protocol

namespace moldau::client {

struct StreamsTasks {
  std::string process;
  std::vector<std::string> active, standby, warmup;  // as Kafka Streams names them: SUBTOPOLOGY_PARTITION
};

struct GroupMember {
  std::string id, client_id, host;
  std::optional<std::string> instance_id;
  std::map<std::string, std::vector<int32_t>> assignment;  // partitions by topic
  std::optional<StreamsTasks> tasks;  // in a streams group; `assignment` has the input of the active ones
  std::optional<std::string> user;    // its principal, after add_users(); none: unknown
};

struct GroupInfo {
  std::string name, type, state, assignor;
  BrokerId coordinator = kNoBroker;
  std::vector<GroupMember> members;
  bool subscribes = true;  // false: it never had members, so its clients choose their partitions themselves

  bool is_share() const { return type == "share"; }
  bool is_active() const { return !members.empty() || (state != "Empty" && state != "Dead"); }
};

// Groups of all kinds. A group that isn't there: GROUP_ID_NOT_FOUND.
Result<GroupInfo> describe_group(Cluster& cluster, const std::string& name);

// Apache Kafka does not know them, and neither does a new coordinator before a member's next heartbeat.
void add_users(Cluster& cluster, GroupInfo& group);

// Each kind of group has its own request, and a coordinator does not report which one applies. This tries them in turn.
// `describe(request)` sends one to the coordinator, and returns read_group() of the response's group.
Result<GroupInfo> describe_any_kind(std::string_view id, const auto& describe) {
  const auto is_other_kind = [](const Result<GroupInfo>& found) {
    const ErrorCode code = found ? ErrorCode::kNone : found.error().code;
    // Only a classic group can have the empty id.
    return code == ErrorCode::kGroupIdNotFound || code == ErrorCode::kInvalidGroupId ||
           code == ErrorCode::kUnsupportedVersion;
  };
  Result<GroupInfo> group = describe(protocol::ConsumerGroupDescribeRequest{.group_ids = {id}});
  if (!is_other_kind(group)) return group;
  Result<GroupInfo> classic = describe(protocol::DescribeGroupsRequest{.groups = {id}});
  if (!is_other_kind(classic)) return classic;
  group = describe(protocol::ShareGroupDescribeRequest{.group_ids = {id}});
  if (is_other_kind(group)) group = describe(protocol::StreamsGroupDescribeRequest{.group_ids = {id}});
  if (is_other_kind(group)) return classic;  // the error that every broker can give
  return group;
}

// The result lacks the coordinator.
Result<GroupInfo> read_group(const protocol::ConsumerGroupDescribeResponse::DescribedGroup& group);
Result<GroupInfo> read_group(const protocol::DescribeGroupsResponse::DescribedGroup& group);
Result<GroupInfo> read_group(const protocol::ShareGroupDescribeResponse::DescribedGroup& group);
Result<GroupInfo> read_group(const protocol::StreamsGroupDescribeResponse::DescribedGroup& group);

struct ListedGroup {
  std::string name, type, protocol, state;
  BrokerId coordinator = kNoBroker;
};
// Of all brokers, by name. `failures`: brokers that didn't answer.
Result<std::vector<ListedGroup>> list_groups(Cluster& cluster, std::vector<Error>& failures);
void add_listed_groups(const protocol::ListGroupsResponse& response, BrokerId coordinator,
                       std::vector<ListedGroup>& groups);

struct TopicPartitionName {
  std::string topic;
  int32_t partition = 0;
  auto operator<=>(const TopicPartitionName&) const = default;
};

// Everything that the group has committed.
Result<std::map<TopicPartitionName, int64_t>> committed_offsets(Cluster& cluster, const std::string& group);
// UNSTABLE_OFFSET_COMMIT while an open transaction has an offset of one of these partitions.
Result<std::map<TopicPartitionName, int64_t>> stable_offsets(Cluster& cluster, const std::string& group,
                                                             const std::set<TopicPartitionName>& partitions);
// Its request, which points into `group`, and the reading of the response.
inline constexpr protocol::VersionRange kOffsetFetchVersions{2, 9};  // 10 names topics by id
protocol::OffsetFetchRequest offset_fetch_request(const std::string& group);
Result<std::map<TopicPartitionName, int64_t>> read_committed_offsets(
    const std::string& group, const protocol::OffsetFetchResponse& response);

// The progress of a group of any kind.
struct GroupOffsets {
  std::map<TopicPartitionName, int64_t> committed;  // of a share group: the start offsets
  // Every partition of a share group. The coordinator computes the lag, because records after the start offset may be finished.
  std::map<TopicPartitionName, std::optional<int64_t>> share_lags;
  std::map<TopicPartitionName, Error> errors;  // share partitions whose state could not be read

  std::set<TopicPartitionName> partitions() const;
  // A reset must not mistake an unreadable offset for a missing one.
  Status check_known(std::span<const TopicPartitionName> names) const;
};
Result<GroupOffsets> group_offsets(Cluster& cluster, const GroupInfo& group);

// A partition that is assigned to a member of a group, or for which the group has committed.
struct GroupPartition {
  std::optional<int64_t> committed;
  std::optional<size_t> member;  // an index into GroupInfo::members; none in a share group
  int32_t member_count = 0;
};
std::map<TopicPartitionName, GroupPartition> partitions_of_group(const GroupInfo& group,
                                                                 const GroupOffsets& offsets);
// The topics of which the group is to read every partition, also those without an offset: the members', or while they have none,
// those of its offsets.
std::set<std::string> topics_read_whole(const GroupInfo& group, const GroupOffsets& offsets);

// As nobody's member: the group has to be empty. One error a partition at most, in the order of the map.
Status commit_offsets(Cluster& cluster, const std::string& group,
                      const std::map<TopicPartitionName, int64_t>& offsets);

inline constexpr protocol::VersionRange kOffsetCommitVersions{2, 9};  // 10 names topics by id
// The request points into both arguments.
protocol::OffsetCommitRequest commit_request(const std::string& group,
                                             const std::map<TopicPartitionName, int64_t>& offsets);
ErrorCode first_commit_error(const protocol::OffsetCommitResponse& response);

// Decodes a consumer's subscription or assignment. A newer version starts with the fields of the newest known one.
template <class Message>
bool decode_consumer_protocol(Bytes bytes, Message& message) {
  protocol::Decoder in(bytes);
  const int16_t version = in.i16();
  return in.ok() && version >= 0 && protocol::decode(in, std::min(version, Message::kVersions.last), message);
}

template <class Response>
ErrorCode first_error(const Response& response) {
  return response.groups.empty() ? ErrorCode::kNone
                                 : static_cast<ErrorCode>(response.groups.front().error_code);
}

// Asks a group's coordinator, also while it moves or loads. `error_of(response)` is the answer's code.
template <protocol::Message Request, class ErrorOf>
Result<Reply<typename Request::Response>> ask_coordinator(
    Cluster& cluster, const std::string& group, const Request& request, ErrorOf error_of,
    protocol::VersionRange versions = Request::kVersions) {
  for (Retry retry(cluster);;) {
    TRY_ASSIGN(const BrokerId coordinator, cluster.coordinator(group));
    auto reply = cluster.ask_broker(coordinator, request, std::nullopt, versions);
    if (!reply || !retry.again(error_of(reply->message), "the coordinator of group " + group)) return reply;
  }
}

}  // namespace moldau::client
