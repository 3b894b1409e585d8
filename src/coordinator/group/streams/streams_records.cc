#include "coordinator/group/streams/streams_records.h"

#include <algorithm>
#include <utility>

#include "protocol/coordinator/streams_group_current_member_assignment.h"
#include "protocol/coordinator/streams_group_member_metadata.h"
#include "protocol/coordinator/streams_group_metadata.h"
#include "protocol/coordinator/streams_group_target_assignment_member.h"
#include "protocol/coordinator/streams_group_target_assignment_metadata.h"

namespace moldau::streams {
namespace {

using GroupKey = protocol::StreamsGroupMetadataKey;
using GroupValue = protocol::StreamsGroupMetadataValue;
using TopologyKey = protocol::StreamsGroupTopologyKey;
using TargetEpochKey = protocol::StreamsGroupTargetAssignmentMetadataKey;
using TargetEpochValue = protocol::StreamsGroupTargetAssignmentMetadataValue;
using MemberKey = protocol::StreamsGroupMemberMetadataKey;
using MemberValue = protocol::StreamsGroupMemberMetadataValue;
using TargetTasksKey = protocol::StreamsGroupTargetAssignmentMemberKey;
using TargetTasksValue = protocol::StreamsGroupTargetAssignmentMemberValue;
using CurrentTasksKey = protocol::StreamsGroupCurrentMemberAssignmentKey;
using CurrentTasksValue = protocol::StreamsGroupCurrentMemberAssignmentValue;
using StoredIds = CurrentTasksValue::TaskIds;

std::vector<StoredIds> active_with_epochs(const Tasks& tasks) {
  std::vector<StoredIds> out = task_ids<StoredIds>(tasks, Role::kActive);
  for (StoredIds& ids : out) {
    auto& epochs = ids.assignment_epochs.emplace();
    for (const int32_t partition : ids.partitions)
      epochs.push_back(tasks.at({std::string(ids.subtopology_id), partition}).epoch);
  }
  return out;
}

// Early releases of Kafka store no epochs.
void read_task_epochs(const std::vector<StoredIds>& active, int32_t member_epoch, Tasks& tasks) {
  for (const StoredIds& ids : active) {
    const bool stored = ids.assignment_epochs && ids.assignment_epochs->size() == ids.partitions.size();
    for (size_t i = 0; i < ids.partitions.size(); ++i)
      tasks.at({std::string(ids.subtopology_id), ids.partitions[i]}).epoch =
          stored ? (*ids.assignment_epochs)[i] : member_epoch;
  }
}

void apply_value(StreamsGroup& group, const GroupKey& /*key*/, const std::optional<GroupValue>& value) {
  if (!value) return;
  GroupMetadata metadata{value->epoch,
                         value->metadata_hash,
                         value->validated_topology_epoch,
                         {},
                         value->stored_description_topology_epoch,
                         value->failed_description_topology_epoch};
  if (value->last_assignment_configs)
    for (const auto& config : *value->last_assignment_configs)
      metadata.assignment_configs.emplace(config.key, config.value);
  group.set_metadata(std::move(metadata));
}

void apply_value(StreamsGroup& group, const TopologyKey& /*key*/, const std::optional<TopologyValue>& value) {
  group.set_topology(value ? std::make_shared<const Topology>(*value) : nullptr);
}

void apply_value(StreamsGroup& group, const TargetEpochKey& /*key*/,
                 const std::optional<TargetEpochValue>& value) {
  group.set_assignment_epoch(value ? value->assignment_epoch : -1, value ? value->assignment_timestamp : 0);
}

void apply_value(StreamsGroup& group, const MemberKey& key, const std::optional<MemberValue>& value) {
  if (!value) return group.set_member(key.member_id, nullptr);
  auto metadata = std::make_shared<MemberMetadata>();
  metadata->instance_id = value->instance_id;
  metadata->rack_id = value->rack_id;
  metadata->client_id = value->client_id;
  metadata->client_host = value->client_host;
  metadata->rebalance_timeout_ms = value->rebalance_timeout_ms;
  metadata->topology_epoch = value->topology_epoch;
  metadata->process_id = value->process_id;
  if (const auto& endpoint = value->user_endpoint)
    metadata->endpoint = UserEndpoint{std::string(endpoint->host), endpoint->port};
  for (const auto& tag : value->client_tags) metadata->tags.emplace(tag.key, tag.value);
  group.set_member(key.member_id, std::move(metadata));
}

void apply_value(StreamsGroup& group, const TargetTasksKey& key,
                 const std::optional<TargetTasksValue>& value) {
  if (!value) return group.set_target(key.member_id, nullptr);
  group.set_target(key.member_id, std::make_shared<const Tasks>(tasks_from(
                                      value->active_tasks, value->standby_tasks, value->warmup_tasks)));
}

void apply_value(StreamsGroup& group, const CurrentTasksKey& key,
                 const std::optional<CurrentTasksValue>& value) {
  if (!value) return group.set_current(key.member_id, nullptr);
  auto current = std::make_shared<CurrentAssignment>();
  current->epoch = value->member_epoch;
  current->previous_epoch = value->previous_member_epoch;
  current->state = static_cast<MemberState>(value->state);
  if (current->state < MemberState::kStable || current->state > MemberState::kUnreleasedTasks)
    current->state = MemberState::kUnknown;
  current->assigned = tasks_from(value->active_tasks, value->standby_tasks, value->warmup_tasks);
  current->revoking =
      tasks_from(value->active_tasks_pending_revocation, value->standby_tasks_pending_revocation,
                 value->warmup_tasks_pending_revocation);
  read_task_epochs(value->active_tasks, current->epoch, current->assigned);
  read_task_epochs(value->active_tasks_pending_revocation, current->epoch, current->revoking);
  group.set_current(key.member_id, std::move(current));
}

// Calls visit(key, optional value) with the decoded record.
template <class Visit>
Status visit_record(Bytes key, std::optional<Bytes> value, const Visit& visit) {
  const auto pass = [&](const auto& record) -> Status {
    if (!record) return std::unexpected(record.error());
    visit(record->key, record->value);
    return {};
  };
  TRY_ASSIGN(const auto type, group_record_type(key));
  switch (type) {
    case GroupKey::kType: return pass(GroupRecordView<GroupKey, GroupValue>::decode(key, value));
    case TopologyKey::kType: return pass(GroupRecordView<TopologyKey, TopologyValue>::decode(key, value));
    case TargetEpochKey::kType:
      return pass(GroupRecordView<TargetEpochKey, TargetEpochValue>::decode(key, value));
    case MemberKey::kType: return pass(GroupRecordView<MemberKey, MemberValue>::decode(key, value));
    case TargetTasksKey::kType:
      return pass(GroupRecordView<TargetTasksKey, TargetTasksValue>::decode(key, value));
    case CurrentTasksKey::kType:
      return pass(GroupRecordView<CurrentTasksKey, CurrentTasksValue>::decode(key, value));
    default: return fail(ErrorCode::kCorruptMessage, "the record does not belong to a streams group");
  }
}

}  // namespace

CoordinatorRecord group_metadata_record(std::string_view group, const GroupMetadata& metadata) {
  GroupValue value{metadata.epoch,
                   metadata.topics_hash,
                   metadata.validated_topology_epoch,
                   {},
                   metadata.stored_description_epoch,
                   metadata.failed_description_epoch};
  auto& configs = value.last_assignment_configs.emplace();
  for (const auto& [key, text] : metadata.assignment_configs) configs.push_back({key, text});
  return {record_bytes(GroupKey{group}), record_bytes(value)};
}

CoordinatorRecord topology_record(std::string_view group, const TopologyValue& topology) {
  return {record_bytes(TopologyKey{group}), record_bytes(topology)};
}

CoordinatorRecord assignment_epoch_record(std::string_view group, int32_t epoch, WallMs assigned_at) {
  return {record_bytes(TargetEpochKey{group}), record_bytes(TargetEpochValue{epoch, assigned_at})};
}

CoordinatorRecord member_record(std::string_view group, std::string_view member,
                                const MemberMetadata& metadata) {
  MemberValue value{.instance_id = metadata.instance_id,
                    .rack_id = metadata.rack_id,
                    .client_id = metadata.client_id,
                    .client_host = metadata.client_host,
                    .rebalance_timeout_ms = metadata.rebalance_timeout_ms,
                    .topology_epoch = metadata.topology_epoch,
                    .process_id = metadata.process_id};
  if (metadata.endpoint)
    value.user_endpoint = MemberValue::Endpoint{metadata.endpoint->host, metadata.endpoint->port};
  for (const auto& [key, text] : metadata.tags) value.client_tags.push_back({key, text});
  return {record_bytes(MemberKey{group, member}), record_bytes(value)};
}

CoordinatorRecord target_record(std::string_view group, std::string_view member, const Tasks& target) {
  using Ids = TargetTasksValue::TaskIds;
  const TargetTasksValue value{task_ids<Ids>(target, Role::kActive), task_ids<Ids>(target, Role::kStandby),
                               task_ids<Ids>(target, Role::kWarmup)};
  return {record_bytes(TargetTasksKey{group, member}), record_bytes(value)};
}

CoordinatorRecord current_record(std::string_view group, std::string_view member,
                                 const CurrentAssignment& current) {
  const CurrentTasksValue value{current.epoch,
                                current.previous_epoch,
                                static_cast<int8_t>(current.state),
                                active_with_epochs(current.assigned),
                                task_ids<StoredIds>(current.assigned, Role::kStandby),
                                task_ids<StoredIds>(current.assigned, Role::kWarmup),
                                active_with_epochs(current.revoking),
                                task_ids<StoredIds>(current.revoking, Role::kStandby),
                                task_ids<StoredIds>(current.revoking, Role::kWarmup)};
  return {record_bytes(CurrentTasksKey{group, member}), record_bytes(value)};
}

std::vector<CoordinatorRecord> member_tombstones(std::string_view group, std::string_view member) {
  return {{record_bytes(CurrentTasksKey{group, member})},
          {record_bytes(TargetTasksKey{group, member})},
          {record_bytes(MemberKey{group, member})}};
}

std::vector<CoordinatorRecord> group_tombstones(std::string_view group) {
  return {{record_bytes(TargetEpochKey{group})},
          {record_bytes(TopologyKey{group})},
          {record_bytes(GroupKey{group})}};
}

std::vector<protocol::GroupRecordType> record_types() {
  return {GroupKey::kType,  TopologyKey::kType,    TargetEpochKey::kType,
          MemberKey::kType, TargetTasksKey::kType, CurrentTasksKey::kType};
}

Status apply_record(StreamsGroup& group, Bytes key, std::optional<Bytes> value) {
  return visit_record(key, value, [&](const auto& k, const auto& v) { apply_value(group, k, v); });
}

Status replay_record(GroupMap& groups, Bytes key, std::optional<Bytes> value) {
  return visit_record(key, value, [&]<class Key>(const Key& k, const auto& v) {
    auto* group = groups.find<StreamsGroup>(k.group_id);
    // This replaces the classic group that the replay of earlier offsets has made (KAFKA-20254).
    if (!group && v) group = &groups.put(std::make_unique<StreamsGroup>(std::string(k.group_id)));
    if (!group) return;
    apply_value(*group, k, v);
    if (!v && std::is_same_v<Key, GroupKey>) groups.remove(k.group_id);
  });
}

}  // namespace moldau::streams
