#include "client/consumer/membership.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/topics.h"
#include "protocol/data/consumer_protocol_assignment.h"
#include "protocol/data/consumer_protocol_subscription.h"
#include "protocol/frame.h"
#include "protocol/messages/heartbeat.h"
#include "protocol/messages/join_group.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/sync_group.h"

namespace moldau::client {
namespace {

// The defaults of Kafka's consumer.
constexpr int32_t kSessionTimeoutMs = 45'000, kRebalanceTimeoutMs = 300'000;
constexpr Duration kRecountInterval = std::chrono::seconds(5);
constexpr Duration kRejoinBackoff = std::chrono::milliseconds(100);
constexpr std::string_view kProtocolType = "consumer";
// Version 1 has the owned partitions, which cooperative leaders expect.
constexpr int16_t kConsumerProtocolVersion = 1;

template <class Response>
ErrorCode group_error(const Response& response) {
  return static_cast<ErrorCode>(response.error_code);
}

ErrorCode group_error(const protocol::OffsetCommitResponse& response) {
  return first_commit_error(response);
}

template <class Message>
std::string encode_for_group(const Message& message) {
  protocol::Encoder out;
  protocol::encode_framed(message, kConsumerProtocolVersion, out);
  return std::string(as_text(out.view()));
}

std::optional<Subscription> decode_subscription(Bytes bytes) {
  protocol::ConsumerProtocolSubscription message;
  if (!decode_consumer_protocol(bytes, message)) return std::nullopt;
  Subscription subscription{.generation = message.generation_id};
  for (const std::string_view topic : message.topics) subscription.topics.emplace(topic);
  for (const auto& topic : message.owned_partitions)
    for (const int32_t partition : topic.partitions)
      subscription.owned.push_back({std::string(topic.topic), partition});
  return subscription;
}

std::string encode_assignment(const std::set<TopicPartitionName>& partitions) {
  protocol::ConsumerProtocolAssignment message;
  auto& topics = message.assigned_partitions;
  for (const TopicPartitionName& name : partitions) {
    if (topics.empty() || topics.back().topic != name.topic) topics.emplace_back().topic = name.topic;
    topics.back().partitions.push_back(name.partition);
  }
  return encode_for_group(message);
}

}  // namespace

bool needs_rejoin(ErrorCode error) {
  return error == ErrorCode::kRebalanceInProgress || error == ErrorCode::kIllegalGeneration ||
         error == ErrorCode::kUnknownMemberId || error == ErrorCode::kMemberIdRequired;
}

Membership::Membership(Cluster& cluster, std::string group, std::vector<std::string> topics,
                       std::function<bool()> stop_requested)
    : cluster_(cluster),
      group_(std::move(group)),
      topics_(std::move(topics)),
      stop_requested_(std::move(stop_requested)) {}

template <class Request>
Result<Reply<typename Request::Response>> Membership::call(const Request& request, bool waits_for_members) {
  constexpr protocol::VersionRange kVersions =
      std::is_same_v<Request, protocol::OffsetCommitRequest> ? kOffsetCommitVersions : Request::kVersions;
  const Duration limit = cluster_.timeout() + from_ms(waits_for_members ? kRebalanceTimeoutMs : 0);
  for (std::optional<Retry> retry;;) {
    if (!coordinator_) {
      TRY_ASSIGN(coordinator_, cluster_.coordinator(group_));
    }
    if (waits_for_members) cluster_.wire().cancel_when(stop_requested_);
    auto reply = cluster_.ask_broker(*coordinator_, request, limit, kVersions);
    cluster_.wire().cancel_when(nullptr);
    ErrorCode error = reply ? group_error(reply->message) : reply.error().code;
    if (error == ErrorCode::kBrokerNotAvailable) error = ErrorCode::kCoordinatorNotAvailable;
    if (!is_retriable(error) || (waits_for_members && stop_requested_())) return reply;
    coordinator_.reset();
    if (!retry) retry.emplace(cluster_);
    if (!retry->again(error, "the coordinator of group " + group_)) return reply;
  }
}

Status Membership::check(ErrorCode error) {
  if (error == ErrorCode::kNone) return {};
  if (error == ErrorCode::kUnknownMemberId) member_id_.clear();
  std::string advice;
  if (error == ErrorCode::kInconsistentGroupProtocol)
    advice = fmt::format("its members must be consumers that support one of these assignors: {}",
                         fmt::join(kAssignors, ", "));
  return std::unexpected(answer_error("group " + group_, static_cast<int16_t>(error), advice));
}

Result<std::set<TopicPartitionName>> Membership::join() {
  for (;;) {
    auto assigned = join_once();
    if (assigned || !needs_rejoin(assigned.error().code) || stop_requested_()) return assigned;
    if (assigned.error().code == ErrorCode::kMemberIdRequired) continue;
    cluster_.report_wait(fmt::format("group {} to finish its rebalance", group_));
    cluster_.wire().pause(kRejoinBackoff);
  }
}

Result<std::set<TopicPartitionName>> Membership::join_once() {
  assigned_counts_.clear();
  protocol::ConsumerProtocolSubscription subscription;
  subscription.topics.assign(topics_.begin(), topics_.end());
  const std::string metadata = encode_for_group(subscription);
  protocol::JoinGroupRequest join;
  join.group_id = group_;
  join.session_timeout_ms = kSessionTimeoutMs;
  join.rebalance_timeout_ms = kRebalanceTimeoutMs;
  join.member_id = member_id_;
  join.protocol_type = kProtocolType;
  for (const std::string_view assignor : kAssignors) join.protocols.push_back({assignor, as_bytes(metadata)});
  TRY_ASSIGN(const auto joined, call(join, true));
  if (!joined->member_id.empty()) member_id_ = joined->member_id;
  TRY(check(group_error(joined.message)));
  generation_ = joined->generation_id;

  EncodedAssignments assignments;
  if (joined->leader == member_id_) {
    TRY_ASSIGN(assignments, assign_as_leader(joined.message));
  }
  protocol::SyncGroupRequest sync;
  sync.group_id = group_;
  sync.generation_id = generation_;
  sync.member_id = member_id_;
  sync.protocol_type = kProtocolType;
  sync.protocol_name = joined->protocol_name;
  for (const auto& [member, bytes] : assignments) sync.assignments.push_back({member, as_bytes(bytes)});
  TRY_ASSIGN(const auto synced, call(sync, true));
  TRY(check(group_error(synced.message)));
  protocol::ConsumerProtocolAssignment assignment;
  if (!synced->assignment.empty() && !decode_consumer_protocol(synced->assignment, assignment))
    return fail(ErrorCode::kCorruptMessage,
                fmt::format("group {}: the assignment from leader {} is malformed", group_, joined->leader));
  std::set<TopicPartitionName> assigned;
  for (const auto& topic : assignment.assigned_partitions)
    for (const int32_t partition : topic.partitions) assigned.insert({std::string(topic.topic), partition});
  return assigned;
}

Result<Membership::EncodedAssignments> Membership::assign_as_leader(
    const protocol::JoinGroupResponse& joined) {
  // Static members come first, as in Kafka's assignors, so that they keep their partitions across restarts.
  auto members = joined.members;
  std::ranges::sort(members, {}, [](const auto& member) {
    return std::pair(!member.group_instance_id, member.group_instance_id.value_or(member.member_id));
  });
  std::vector<Subscription> subscriptions;
  std::set<std::string> topics;
  for (const auto& member : members) {
    // A member with a malformed subscription gets no partitions.
    subscriptions.push_back(decode_subscription(member.metadata).value_or(Subscription{}));
    topics.insert(subscriptions.back().topics.begin(), subscriptions.back().topics.end());
  }
  TRY_ASSIGN(assigned_counts_, count_partitions({topics.begin(), topics.end()}));
  const MemberAssignments assigned =
      assign_partitions(joined.protocol_name.value_or(""), subscriptions, assigned_counts_);
  EncodedAssignments encoded;
  for (size_t i = 0; i < members.size(); ++i)
    encoded.emplace(members[i].member_id, encode_assignment(assigned[i]));
  return encoded;
}

Result<PartitionCounts> Membership::count_partitions(const std::vector<std::string>& topics) {
  counted_at_ = cluster_.wire().now();
  TRY_ASSIGN(const auto found, named_topics(cluster_, topics));
  PartitionCounts counts;
  for (const TopicInfo& topic : found) counts[topic.name] = static_cast<int32_t>(topic.partitions.size());
  return counts;
}

Status Membership::heartbeat() {
  protocol::HeartbeatRequest request;
  request.group_id = group_;
  request.generation_id = generation_;
  request.member_id = member_id_;
  TRY_ASSIGN(const auto reply, call(request));
  TRY(check(group_error(reply.message)));
  if (assigned_counts_.empty() || cluster_.wire().now() < counted_at_ + kRecountInterval) return {};
  std::vector<std::string> topics;
  topics.reserve(assigned_counts_.size());
  for (const auto& [topic, count] : assigned_counts_) topics.push_back(topic);
  TRY_ASSIGN(const PartitionCounts counts, count_partitions(topics));
  return check(counts == assigned_counts_ ? ErrorCode::kNone : ErrorCode::kRebalanceInProgress);
}

Status Membership::commit(const PartitionOffsets& offsets) {
  protocol::OffsetCommitRequest request = commit_request(group_, offsets);
  request.generation_id_or_member_epoch = generation_;
  request.member_id = member_id_;
  TRY_ASSIGN(const auto reply, call(request));
  return check(group_error(reply.message));
}

Status Membership::leave() {
  if (member_id_.empty()) return {};
  protocol::LeaveGroupRequest request;
  request.group_id = group_;
  request.member_id = member_id_;  // up to version 2
  request.members.push_back({member_id_, std::nullopt, "moldau consume is ending"});
  TRY_ASSIGN(const auto reply, call(request));
  const ErrorCode error = group_error(reply.message);
  return check(error == ErrorCode::kUnknownMemberId ? ErrorCode::kNone : error);
}

}  // namespace moldau::client
