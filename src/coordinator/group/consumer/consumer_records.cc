#include "coordinator/group/consumer/consumer_records.h"

#include <utility>

#include "protocol/coordinator/consumer_group_current_member_assignment.h"
#include "protocol/coordinator/consumer_group_member_metadata.h"
#include "protocol/coordinator/consumer_group_metadata.h"
#include "protocol/coordinator/consumer_group_partition_metadata.h"
#include "protocol/coordinator/consumer_group_regular_expression.h"
#include "protocol/coordinator/consumer_group_target_assignment_member.h"
#include "protocol/coordinator/consumer_group_target_assignment_metadata.h"

namespace moldau::consumer {
namespace {

using EpochKey = protocol::ConsumerGroupMetadataKey;
using EpochValue = protocol::ConsumerGroupMetadataValue;
using AssignmentEpochKey = protocol::ConsumerGroupTargetAssignmentMetadataKey;
using AssignmentEpochValue = protocol::ConsumerGroupTargetAssignmentMetadataValue;
using PartitionMetadataKey = protocol::ConsumerGroupPartitionMetadataKey;
using PartitionMetadataValue = protocol::ConsumerGroupPartitionMetadataValue;
using MetadataKey = protocol::ConsumerGroupMemberMetadataKey;
using MetadataValue = protocol::ConsumerGroupMemberMetadataValue;
using CurrentKey = protocol::ConsumerGroupCurrentMemberAssignmentKey;
using CurrentValue = protocol::ConsumerGroupCurrentMemberAssignmentValue;
using TargetKey = protocol::ConsumerGroupTargetAssignmentMemberKey;
using TargetValue = protocol::ConsumerGroupTargetAssignmentMemberValue;
using RegexKey = protocol::ConsumerGroupRegularExpressionKey;
using RegexValue = protocol::ConsumerGroupRegularExpressionValue;

// ---- writing

template <class Key>
CoordinatorRecord tombstone(const Key& key) {
  return {record_bytes(key), std::nullopt};
}

MetadataValue to_value(const MemberMetadata& member) {
  MetadataValue out;
  out.instance_id = member.instance_id;
  out.rack_id = member.rack_id;
  out.client_id = member.client_id;
  out.client_host = member.client_host;
  out.subscribed_topic_names.assign(member.topics.begin(), member.topics.end());
  out.subscribed_topic_regex = member.regex;
  out.rebalance_timeout_ms = member.rebalance_timeout_ms;
  out.server_assignor = member.assignor;
  out.classic_member_metadata.reset();
  if (member.classic) {
    auto& classic = out.classic_member_metadata.emplace();
    classic.session_timeout_ms = member.classic->session_timeout_ms;
    for (const auto& p : member.classic->protocols)
      classic.supported_protocols.push_back({p.name, as_bytes(p.metadata)});
  }
  return out;
}

std::vector<CurrentValue::TopicPartitions> with_epochs(const OwnedPartitions& partitions) {
  auto topics = by_topic<CurrentValue::TopicPartitions>(without_epochs(partitions));
  auto next = partitions.begin();
  for (auto& topic : topics)
    for (size_t i = 0; i < topic.partitions.size(); ++i) topic.assignment_epochs->push_back((next++)->epoch);
  return topics;
}

CurrentValue to_value(const CurrentAssignment& current) {
  return {current.epoch, current.previous_epoch, static_cast<int8_t>(current.state),
          with_epochs(current.assigned), with_epochs(current.revoking)};
}

TargetValue to_value(const Assignment& target) {
  return {by_topic<TargetValue::TopicPartition>(target)};
}

RegexValue to_value(const ResolvedRegex& resolved) {
  return {{resolved.topics.begin(), resolved.topics.end()}, resolved.version, resolved.timestamp};
}

template <class Key, class State>
CoordinatorRecord record_or_tombstone(const Key& key, const State* state) {
  if (!state) return tombstone(key);
  return {record_bytes(key), record_bytes(to_value(*state))};
}

// ---- reading

MemberMetadata from_value(const MetadataValue& value) {
  MemberMetadata out;
  out.instance_id = value.instance_id;
  out.rack_id = value.rack_id;
  out.client_id = value.client_id;
  out.client_host = value.client_host;
  out.topics = topic_names(value.subscribed_topic_names);
  out.regex = value.subscribed_topic_regex.value_or("");
  out.rebalance_timeout_ms = value.rebalance_timeout_ms;
  out.assignor = value.server_assignor;
  // An absent tag decodes as metadata without protocols.
  if (const auto& classic = value.classic_member_metadata; classic && !classic->supported_protocols.empty())
    out.classic = {classic->session_timeout_ms, distinct_protocols(classic->supported_protocols)};
  return out;
}

// Records of Kafka before 4.3 have no assignment epochs.
OwnedPartitions owned_partitions(const std::vector<CurrentValue::TopicPartitions>& topics,
                                 int32_t member_epoch) {
  OwnedPartitions out;
  for (const auto& topic : topics) {
    const bool has_epochs =
        topic.assignment_epochs && topic.assignment_epochs->size() == topic.partitions.size();
    for (size_t i = 0; i < topic.partitions.size(); ++i)
      out.push_back({{topic.topic_id, PartitionId(topic.partitions[i])},
                     has_epochs ? (*topic.assignment_epochs)[i] : std::max(member_epoch, 0)});
  }
  std::ranges::sort(out);
  out.erase(std::ranges::unique(out, {}, &OwnedPartition::id).begin(), out.end());
  return out;
}

CurrentAssignment from_value(const CurrentValue& value) {
  const bool known =
      value.state >= 0 && value.state <= static_cast<int8_t>(MemberState::kUnreleasedPartitions);
  return {value.member_epoch, value.previous_member_epoch,
          known ? static_cast<MemberState>(value.state) : MemberState::kUnknown,
          owned_partitions(value.assigned_partitions, value.member_epoch),
          owned_partitions(value.partitions_pending_revocation, value.member_epoch)};
}

Assignment from_value(const TargetValue& value) {
  return flattened(value.topic_partitions);
}

ResolvedRegex from_value(const RegexValue& value) {
  return {topic_names(value.topics), value.version, value.timestamp};
}

template <class Value>
auto shared_state(const std::optional<Value>& value) {
  using State = decltype(from_value(*value));
  return value ? std::make_shared<const State>(from_value(*value)) : nullptr;
}

template <class Key, class Value, class Apply>
Status replay_as(GroupMap& groups, Bytes key, std::optional<Bytes> value) {
  TRY_ASSIGN(const auto record, (GroupRecordView<Key, Value>::decode(key, value)));
  const std::string_view id = record.key.group_id;
  auto* group = groups.find<ConsumerGroup>(id);
  if (!group && !value) return {};  // compaction has removed the rest
  // After compaction a group's offsets can come first, and have created a classic group. This replaces it.
  if (!group) group = &groups.put(std::make_unique<ConsumerGroup>(std::string(id)));
  if (!value && std::is_same_v<Key, EpochKey>)
    groups.remove(id);
  else
    Apply()(*group, record.key, record.value);
  return {};
}

struct Replayer {
  protocol::GroupRecordType type;
  Status (*replay)(GroupMap& groups, Bytes key, std::optional<Bytes> value);
};

// `Apply` is called with the group, the key and the optional value.
template <class Key, class Value, class Apply>
constexpr Replayer replayer(Apply /*apply*/) {
  return {Key::kType, replay_as<Key, Value, Apply>};
}

constexpr Replayer kReplayers[] = {
    replayer<EpochKey, EpochValue>(
        [](auto& group, auto&, auto& v) { group.set_epoch(v->epoch, v->metadata_hash); }),
    replayer<AssignmentEpochKey, AssignmentEpochValue>([](auto& group, auto&, auto& v) {
      group.set_assignment_epoch(v ? v->assignment_epoch : -1, v ? v->assignment_timestamp : 0);
    }),
    replayer<PartitionMetadataKey, PartitionMetadataValue>(
        [](auto& group, auto&, auto& v) { group.set_partition_metadata_record(v.has_value()); }),
    replayer<MetadataKey, MetadataValue>(
        [](auto& group, auto& k, auto& v) { group.set_metadata(k.member_id, shared_state(v)); }),
    replayer<CurrentKey, CurrentValue>(
        [](auto& group, auto& k, auto& v) { group.set_current(k.member_id, shared_state(v)); }),
    replayer<TargetKey, TargetValue>(
        [](auto& group, auto& k, auto& v) { group.set_target(k.member_id, shared_state(v)); }),
    replayer<RegexKey, RegexValue>(
        [](auto& group, auto& k, auto& v) { group.set_resolved(k.regular_expression, shared_state(v)); }),
};

}  // namespace

CoordinatorRecord epoch_record(std::string_view group, int32_t epoch, int64_t metadata_hash) {
  return {record_bytes(EpochKey{group}), record_bytes(EpochValue{epoch, metadata_hash})};
}

CoordinatorRecord assignment_epoch_record(std::string_view group, int32_t epoch, WallMs assigned_at) {
  return {record_bytes(AssignmentEpochKey{group}), record_bytes(AssignmentEpochValue{epoch, assigned_at})};
}

CoordinatorRecord partition_metadata_tombstone(std::string_view group) {
  return tombstone(PartitionMetadataKey{group});
}

CoordinatorRecord metadata_record(std::string_view group, std::string_view member,
                                  const MemberMetadata* value) {
  return record_or_tombstone(MetadataKey{group, member}, value);
}

CoordinatorRecord current_record(std::string_view group, std::string_view member,
                                 const CurrentAssignment* value) {
  return record_or_tombstone(CurrentKey{group, member}, value);
}

CoordinatorRecord target_record(std::string_view group, std::string_view member, const Assignment* value) {
  return record_or_tombstone(TargetKey{group, member}, value);
}

CoordinatorRecord regex_record(std::string_view group, std::string_view regex, const ResolvedRegex* value) {
  return record_or_tombstone(RegexKey{group, regex}, value);
}

void add_tombstones(const ConsumerGroup& group, std::vector<CoordinatorRecord>& records) {
  const std::string& id = group.id();
  group.members().for_each([&](const std::string& member, const Member&) {
    records.push_back(tombstone(CurrentKey{id, member}));
  });
  group.targets().for_each([&](const std::string& member, const auto&) {
    records.push_back(tombstone(TargetKey{id, member}));
  });
  records.push_back(tombstone(AssignmentEpochKey{id}));
  group.members().for_each([&](const std::string& member, const Member&) {
    records.push_back(tombstone(MetadataKey{id, member}));
  });
  group.resolved_regexes().for_each([&](const std::string& regex, const auto&) {
    records.push_back(tombstone(RegexKey{id, regex}));
  });
  records.push_back(partition_metadata_tombstone(id));
  records.push_back(tombstone(EpochKey{id}));
}

std::vector<protocol::GroupRecordType> record_types() {
  std::vector<protocol::GroupRecordType> types;
  for (const Replayer& known : kReplayers) types.push_back(known.type);
  return types;
}

Status replay_record(GroupMap& groups, protocol::GroupRecordType type, Bytes key,
                     std::optional<Bytes> value) {
  return std::ranges::find(kReplayers, type, &Replayer::type)->replay(groups, key, value);
}

}  // namespace moldau::consumer
