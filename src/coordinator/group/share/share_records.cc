#include "coordinator/group/share/share_records.h"

#include <limits>
#include <utility>

#include "metadata/deleted_topics.h"
#include "protocol/coordinator/share_group_current_member_assignment.h"
#include "protocol/coordinator/share_group_member_metadata.h"
#include "protocol/coordinator/share_group_metadata.h"
#include "protocol/coordinator/share_group_state_partition_metadata.h"
#include "protocol/coordinator/share_group_target_assignment_member.h"
#include "protocol/coordinator/share_group_target_assignment_metadata.h"

namespace moldau::share_group {
namespace {

using membership::by_topic;
using membership::flattened;

using SubscriptionKey = protocol::ShareGroupMemberMetadataKey;
using SubscriptionValue = protocol::ShareGroupMemberMetadataValue;
using EpochKey = protocol::ShareGroupMetadataKey;
using EpochValue = protocol::ShareGroupMetadataValue;
using TargetEpochKey = protocol::ShareGroupTargetAssignmentMetadataKey;
using TargetEpochValue = protocol::ShareGroupTargetAssignmentMetadataValue;
using TargetKey = protocol::ShareGroupTargetAssignmentMemberKey;
using TargetValue = protocol::ShareGroupTargetAssignmentMemberValue;
using CurrentKey = protocol::ShareGroupCurrentMemberAssignmentKey;
using CurrentValue = protocol::ShareGroupCurrentMemberAssignmentValue;
using StateKey = protocol::ShareGroupStatePartitionMetadataKey;
using StateValue = protocol::ShareGroupStatePartitionMetadataValue;

void count_subscriber(ShareGroup& group, const Subscription& subscription, int32_t change) {
  for (const std::string& topic : subscription.topics) {
    const int32_t* known = group.subscribers.find(topic);
    if (const int32_t count = (known ? *known : 0) + change; count > 0)
      group.subscribers.set(topic, count);
    else
      group.subscribers.erase(topic);
  }
}

// ---- what each record does to its group. A null value is a tombstone

void apply_record(ShareGroup& group, const SubscriptionKey& key, const SubscriptionValue* value) {
  const Member* known = group.members.find(key.member_id);
  Member member = known ? *known : Member();
  count_subscriber(group, *member.subscription, -1);
  group.members.erase(key.member_id);
  if (!value) return;
  member.subscription = std::make_shared<Subscription>(
      Subscription{std::optional<std::string>(value->rack_id), std::string(value->client_id),
                   std::string(value->client_host), membership::topic_names(value->subscribed_topic_names)});
  count_subscriber(group, *member.subscription, 1);
  group.members.set(std::string(key.member_id), std::move(member));
}

void apply_record(ShareGroup& group, const CurrentKey& key, const CurrentValue* value) {
  const Member* known = group.members.find(key.member_id);
  if (!known && !value) return;
  Member member = known ? *known : Member();
  member.current = std::make_shared<CurrentAssignment>(
      value ? CurrentAssignment{value->member_epoch, value->previous_member_epoch,
                                flattened(value->assigned_partitions)}
            : CurrentAssignment{kLeaveEpoch, kLeaveEpoch, {}});
  group.members.set(std::string(key.member_id), std::move(member));
}

void apply_record(ShareGroup& group, const TargetKey& key, const TargetValue* value) {
  if (value)
    group.targets.set(std::string(key.member_id),
                      std::make_shared<Assignment>(flattened(value->topic_partitions)));
  else
    group.targets.erase(key.member_id);
}

void apply_record(ShareGroup& group, const EpochKey& /*key*/, const EpochValue* value) {
  if (!value) return;
  group.epoch = value->epoch;
  group.metadata_hash = value->metadata_hash;
}

void apply_record(ShareGroup& group, const TargetEpochKey& /*key*/, const TargetEpochValue* value) {
  group.assignment_epoch = value ? value->assignment_epoch : -1;
  group.assigned_at = value ? value->assignment_timestamp : 0;
}

void apply_record(ShareGroup& group, const StateKey& /*key*/, const StateValue* value) {
  StatePartitions state;
  if (value) {
    state.initialized = flattened(value->initialized_topics);
    // During an offset reset Kafka lists a partition as both. Initializing it again would discard its progress.
    std::ranges::set_difference(flattened(value->initializing_topics), state.initialized,
                                std::back_inserter(state.initializing));
    for (const auto& topic : value->deleting_topics) state.deleting.push_back(topic.topic_id);
    membership::sort_unique(state.deleting);
  }
  group.state = std::make_shared<StatePartitions>(std::move(state));
  group.has_state_record = value != nullptr;
}

template <class Key, class Value>
Status replay_as(GroupMap& groups, Bytes key, std::optional<Bytes> value) {
  TRY_ASSIGN(const auto record, (GroupRecordView<Key, Value>::decode(key, value)));
  auto* group = groups.find<ShareGroup>(record.key.group_id);
  if (!group && value) group = &groups.put(std::make_unique<ShareGroup>(record.key.group_id));
  if (!group) return {};
  apply_record(*group, record.key, record.value ? &*record.value : nullptr);
  if (!std::is_same_v<Key, CurrentKey>) group->checked_topics = 0;
  if (std::is_same_v<Key, EpochKey> && !value) groups.remove(record.key.group_id);
  return {};
}

}  // namespace

std::vector<protocol::GroupRecordType> record_types() {
  return {SubscriptionKey::kType, EpochKey::kType,   TargetEpochKey::kType,
          TargetKey::kType,       CurrentKey::kType, StateKey::kType};
}

Status replay_record(GroupMap& groups, protocol::GroupRecordType type, Bytes key,
                     std::optional<Bytes> value) {
  switch (type) {
    case SubscriptionKey::kType: return replay_as<SubscriptionKey, SubscriptionValue>(groups, key, value);
    case EpochKey::kType: return replay_as<EpochKey, EpochValue>(groups, key, value);
    case TargetEpochKey::kType: return replay_as<TargetEpochKey, TargetEpochValue>(groups, key, value);
    case TargetKey::kType: return replay_as<TargetKey, TargetValue>(groups, key, value);
    case CurrentKey::kType: return replay_as<CurrentKey, CurrentValue>(groups, key, value);
    default: return replay_as<StateKey, StateValue>(groups, key, value);
  }
}

// The group has no members.
void ShareGroup::add_tombstones(std::vector<CoordinatorRecord>& records) const {
  const auto remove = [&](const auto& key) { records.push_back({record_bytes(key), std::nullopt}); };
  targets.for_each([&](const std::string& member, const auto& /*target*/) {
    remove(TargetKey{id_, member});
  });
  remove(TargetEpochKey{id_});
  remove(StateKey{id_});
  remove(EpochKey{id_});
}

// ---- Draft

template <class Key, class Value>
void Draft::write(const Key& key, const Value* value) {
  records_.push_back({record_bytes(key), value ? std::optional(record_bytes(*value)) : std::nullopt});
  apply_record(group_, key, value);
}

Result<Draft> Draft::of_existing(const GroupMap& groups, std::string_view id) {
  if (const auto* group = groups.find<ShareGroup>(id)) return Draft(*group);
  return fail(ErrorCode::kGroupIdNotFound,
              groups.find(id) ? "The group is not a share group." : "The group does not exist.");
}

Result<Draft> Draft::of_existing_or_new(const GroupMap& groups, std::string_view id) {
  if (groups.find(id)) return of_existing(groups, id);
  Draft draft{ShareGroup(id)};
  draft.set_epoch(kFirstEpoch, 0);
  return draft;
}

void Draft::increase_epoch(int64_t metadata_hash, const std::string& cause) {
  const bool wraps = group_.epoch == std::numeric_limits<int32_t>::max();
  if (wraps) set_assignment_epoch(0, 0);
  set_epoch(wraps ? kFirstEpoch : group_.epoch + 1, metadata_hash);
  add_event(rebalance_started(group_, group_.epoch, cause));
}

void Draft::set_epoch(int32_t epoch, int64_t metadata_hash) {
  const EpochValue value{epoch, metadata_hash};
  write(EpochKey{group_.id()}, &value);
  if (group_.is_empty()) set_assignment_epoch(epoch, 0);  // the next member gets its target without delay
}

void Draft::set_assignment_epoch(int32_t epoch, WallMs assigned_at) {
  const TargetEpochValue value{epoch, assigned_at};
  write(TargetEpochKey{group_.id()}, &value);
}

void Draft::set_subscription(std::string_view member, const Subscription& subscription) {
  if (const Member* known = group_.members.find(member); known && *known->subscription == subscription)
    return;
  const SubscriptionValue value{subscription.rack_id,
                                subscription.client_id,
                                subscription.client_host,
                                {subscription.topics.begin(), subscription.topics.end()}};
  write(SubscriptionKey{group_.id(), member}, &value);
}

void Draft::set_current(std::string_view member, const CurrentAssignment& current) {
  if (*group_.members.find(member)->current == current) return;
  constexpr int8_t kStable = 0;  // members of share groups never wait for each other
  const CurrentValue value{current.epoch, current.previous_epoch, kStable,
                           by_topic<CurrentValue::TopicPartitions>(current.partitions)};
  write(CurrentKey{group_.id(), member}, &value);
}

void Draft::set_target(std::string_view member, const Assignment& target) {
  if (const auto* known = group_.targets.find(member); known && **known == target) return;
  const TargetValue value{by_topic<TargetValue::TopicPartition>(target)};
  write(TargetKey{group_.id(), member}, &value);
}

void Draft::remove_member(std::string_view member) {
  write<CurrentKey, CurrentValue>({group_.id(), member}, nullptr);
  write<TargetKey, TargetValue>({group_.id(), member}, nullptr);
  write<SubscriptionKey, SubscriptionValue>({group_.id(), member}, nullptr);
}

void Draft::set_state(StatePartitions state, const ClusterImage& image) {
  Arena names;
  // The positions in a deleted topic stay for as long as it can be undeleted.
  const auto existing = [&](Assignment& partitions, bool with_kept) {
    std::erase_if(partitions, [&](const TopicPartition& id) {
      return !image.partition(id) && !(with_kept && find_kept_topic(image, id.topic_id));
    });
    membership::sort_unique(partitions);
    auto topics = by_topic<StateValue::TopicPartitionsInfo>(partitions);
    for (auto& topic : topics) {
      const TopicImage* live = image.topic(topic.topic_id);
      topic.topic_name =
          live ? std::string_view(live->name) : names.keep(find_kept_topic(image, topic.topic_id)->name);
    }
    return topics;
  };
  StateValue value{existing(state.initializing, false), existing(state.initialized, true), {}};
  std::erase_if(state.deleting, [&](const Uuid& id) { return !image.topic(id); });
  membership::sort_unique(state.deleting);
  for (const Uuid& id : state.deleting) value.deleting_topics.push_back({id, image.topic(id)->name});
  if (state != *group_.state) write(StateKey{group_.id()}, &value);
}

Effects Draft::take_effects() {
  Effects out;
  out.records = std::exchange(records_, {});
  out.events = std::exchange(events_, {});
  out.replay = out.any_size = true;
  return out;
}

}  // namespace moldau::share_group
