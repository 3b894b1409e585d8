#include "sim/groups/classic_assignor.h"

#include <algorithm>

#include "protocol/data/consumer_protocol_assignment.h"
#include "protocol/data/consumer_protocol_subscription.h"
#include "protocol/frame.h"

namespace moldau::sim {
namespace {

template <class Message>
std::string encode_embedded(const Message& message) {
  protocol::Encoder out(128);
  protocol::encode_framed(message, 3, out);
  return std::string(as_text(out.view()));
}

template <class Message>
std::optional<Message> decode_embedded(Bytes bytes) {
  protocol::Decoder in(bytes);
  Message message;
  if (!protocol::decode_framed(in, message)) return std::nullopt;
  return message;
}

template <class Topic>
void add_by_topic(const GroupContext& group, const std::set<GroupPartition>& partitions,
                  std::vector<Topic>& topics) {
  for (const GroupPartition& partition : partitions) {
    const std::string_view name = group.topic_name(partition.topic);
    if (topics.empty() || topics.back().topic != name) topics.push_back({name, {}});
    topics.back().partitions.push_back(partition.index);
  }
}

template <class Topic>
std::set<GroupPartition> partitions_in(const GroupContext& group, const std::vector<Topic>& topics) {
  std::set<GroupPartition> partitions;
  for (const Topic& topic : topics)
    for (const int32_t index : topic.partitions) partitions.insert({group.topic_index(topic.topic), index});
  return partitions;
}

}  // namespace

std::string encode_subscription(const GroupContext& group, const GroupTopicSet& topics,
                                const std::set<GroupPartition>& owned, int32_t generation) {
  protocol::ConsumerProtocolSubscription subscription;
  for (const int32_t topic : topics) subscription.topics.push_back(group.topic_name(topic));
  add_by_topic(group, owned, subscription.owned_partitions);
  subscription.generation_id = generation;
  return encode_embedded(subscription);
}

std::optional<std::set<GroupPartition>> decode_assignment(const GroupContext& group, Bytes bytes) {
  if (bytes.empty()) return std::set<GroupPartition>();
  const auto assignment = decode_embedded<protocol::ConsumerProtocolAssignment>(bytes);
  if (!assignment) return std::nullopt;
  return partitions_in(group, assignment->assigned_partitions);
}

std::map<std::string, std::string> assign_partitions(GroupContext& group,
                                                     const protocol::JoinGroupResponse& joined) {
  std::map<int32_t, std::set<std::string_view>> subscribers;
  std::map<GroupPartition, std::set<std::string_view>> owners;
  std::map<std::string_view, std::set<GroupPartition>> assigned;
  for (const auto& member : joined.members) {
    assigned[member.member_id];
    const auto subscription = decode_embedded<protocol::ConsumerProtocolSubscription>(member.metadata);
    if (!subscription) {
      group.machine.report.violate("group error", "JoinGroup returned a malformed subscription");
      continue;
    }
    for (const std::string_view name : subscription->topics)
      subscribers[group.topic_index(name)].insert(member.member_id);
    for (const GroupPartition& partition : partitions_in(group, subscription->owned_partitions))
      owners[partition].insert(member.member_id);
  }
  for (const auto& [topic, members] : subscribers) {
    for (const GroupPartition& partition : group.partitions_of({topic})) {
      const std::string_view member = *std::next(members.begin(), partition.index % std::ssize(members));
      if (owners[partition].empty() || owners[partition].contains(member)) assigned[member].insert(partition);
    }
  }
  std::map<std::string, std::string> encoded;
  for (const auto& [member, partitions] : assigned) {
    protocol::ConsumerProtocolAssignment assignment;
    add_by_topic(group, partitions, assignment.assigned_partitions);
    encoded.emplace(member, encode_embedded(assignment));
  }
  return encoded;
}

}  // namespace moldau::sim
