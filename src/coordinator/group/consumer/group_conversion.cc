#include "coordinator/group/consumer/group_conversion.h"

#include <set>
#include <utility>

#include "coordinator/group/consumer/consumer_records.h"
#include "coordinator/group/consumer/embedded_protocol.h"
#include "protocol/decoder.h"

namespace moldau {
namespace {

std::unexpected<Error> cannot_upgrade(const std::string& reason) {
  return fail(ErrorCode::kGroupIdNotFound,
              "Cannot upgrade the classic group to a consumer group because " + reason + ".");
}

struct UpgradedMember {
  std::string_view id;
  consumer::MemberMetadata metadata;
  consumer::Assignment assigned;  // by the leader
  consumer::Assignment reported;  // in its last JoinGroup
};

Result<UpgradedMember> upgraded_member(const ClassicGroup& group, const ClassicMember& member,
                                       const ClusterImage& image) {
  // The id is a client's id with a suffix. Cut short in a record, it would name a member that has no session deadline.
  if (member.id.size() > protocol::kMaxStringBytes) return cannot_upgrade("a member's id is too long");
  const ClassicProtocol* chosen = group.protocol_name() ? member.protocol(*group.protocol_name()) : nullptr;
  auto subscription =
      consumer::read_subscription(as_bytes((chosen ? *chosen : member.protocols.front()).metadata), image);
  auto assignment = member.assignment.empty() ? consumer::EmbeddedAssignment()
                                              : consumer::read_assignment(as_bytes(member.assignment), image);
  if (!subscription || !assignment) return cannot_upgrade("the embedded consumer protocol is malformed");
  if (assignment->has_user_data)
    return cannot_upgrade("it uses a custom assignor, whose user data would be lost");
  UpgradedMember out{member.id, {}, std::move(assignment->partitions), std::move(subscription->owned)};
  out.metadata.instance_id = member.instance_id;
  out.metadata.rack_id = std::move(subscription->rack_id);
  out.metadata.client_id = member.client_id;
  out.metadata.client_host = member.client_host;
  out.metadata.topics = std::move(subscription->topics);
  out.metadata.rebalance_timeout_ms = member.rebalance_timeout_ms;
  out.metadata.classic = {member.session_timeout_ms, distinct_protocols(member.protocols)};
  return out;
}

// A leader may have assigned a partition twice; the first member keeps it. During a rebalance, cooperative members also keep
// consuming partitions that are in no assignment.
void settle_ownership(std::vector<UpgradedMember>& members, bool rebalancing) {
  std::set<TopicPartition> taken;
  for (UpgradedMember& member : members)
    std::erase_if(member.assigned,
                  [&](const TopicPartition& partition) { return !taken.insert(partition).second; });
  if (!rebalancing) return;
  for (UpgradedMember& member : members) {
    for (const TopicPartition& partition : member.reported)
      if (taken.insert(partition).second) member.assigned.push_back(partition);
    std::ranges::sort(member.assigned);
  }
}

const ClassicProtocol* protocol_named(const consumer::Member& member, std::string_view name) {
  for (const auto& protocol : member.metadata->classic->protocols)
    if (protocol.name == name) return &protocol;
  return nullptr;
}

}  // namespace

Status upgrade_group(const ClassicGroup& classic, consumer::ClusterView& cluster,
                     consumer::GroupDraft& draft) {
  if (!cluster.options().upgrade) return cannot_upgrade("group.consumer.migration.policy does not allow it");
  if (!classic.uses_consumer_protocol()) return cannot_upgrade("its members are not consumers");
  if (std::cmp_greater(classic.size(), cluster.options().max_size))
    return cannot_upgrade("it has more members than group.consumer.max.size");
  std::vector<UpgradedMember> members;
  for (const auto& [id, member] : classic.members()) {
    TRY_ASSIGN(members.emplace_back(), upgraded_member(classic, member, cluster.image()));
  }
  settle_ownership(members, !classic.is(GroupState::kStable));

  const int32_t epoch = std::max(classic.generation(), 0);
  for (UpgradedMember& member : members) draft.set_metadata(member.id, std::move(member.metadata));
  draft.set_epoch(epoch, cluster.metadata_hash(draft.group()));
  for (const UpgradedMember& member : members) draft.set_target(member.id, member.assigned);
  draft.set_assignment_epoch(epoch, 0);
  for (const UpgradedMember& member : members) {
    consumer::CurrentAssignment current{.epoch = epoch, .previous_epoch = epoch};
    for (const TopicPartition& partition : member.assigned) current.assigned.push_back({partition, epoch});
    draft.set_current(member.id, std::move(current));
  }
  // The rebalance was going to change the assignment, and the joining member may bring no change of its own.
  if (!classic.is(GroupState::kStable))
    draft.increase_epoch(draft.group().metadata_hash(), {"it was converted during a rebalance"});
  return {};
}

std::optional<Downgrade> downgrade_group(const consumer::ConsumerGroup& group,
                                         std::span<const std::string> leaving,
                                         const consumer::ClusterView& cluster, int32_t max_classic_size,
                                         WallMs now) {
  const size_t size = group.size() - leaving.size();
  if (!cluster.options().downgrade || size == 0 || size > group.classic_members() ||
      std::cmp_greater(size, max_classic_size))
    return std::nullopt;
  std::vector<std::pair<std::string_view, const consumer::Member*>> staying;
  group.members().for_each([&](const std::string& id, const consumer::Member& member) {
    if (member.metadata->classic && !std::ranges::binary_search(leaving, id))
      staying.emplace_back(id, &member);
  });
  if (staying.size() < size) return std::nullopt;
  const auto& candidates = staying.front().second->metadata->classic->protocols;
  const auto chosen = std::ranges::find_if(candidates, [&](const auto& protocol) {
    return std::ranges::all_of(
        staying, [&](const auto& m) { return protocol_named(*m.second, protocol.name) != nullptr; });
  });
  if (chosen == candidates.end()) return std::nullopt;

  Arena arena;
  protocol::GroupMetadataValue value;
  value.protocol_type = consumer::kConsumerProtocolType;
  value.generation = group.epoch();
  value.protocol = chosen->name;
  value.leader = staying.front().first;
  value.current_state_timestamp = now;
  for (const auto& [id, member] : staying) {
    const consumer::MemberMetadata& metadata = *member->metadata;
    auto& out = value.members.emplace_back();
    out.member_id = id;
    out.group_instance_id = metadata.instance_id;
    out.client_id = metadata.client_id;
    out.client_host = metadata.client_host;
    out.rebalance_timeout = metadata.rebalance_timeout_ms;
    out.session_timeout = metadata.classic->session_timeout_ms;
    out.subscription = as_bytes(protocol_named(*member, chosen->name)->metadata);
    // Kafka stores the target here. If the group were upgraded again before its rebalance, that would hide the real owners.
    out.assignment = arena.keep_bytes(
        consumer::write_assignment(member->current->all_owned(), out.subscription, cluster.image()));
  }
  if (!leaving.empty()) {
    auto departed = value.members.front();
    departed.member_id = kDepartedMemberId;
    departed.group_instance_id.reset();
    departed.assignment = {};
    value.members.push_back(departed);
  }
  Downgrade out{{}, chosen->name};
  consumer::add_tombstones(group, out.records);
  out.records.push_back(group_record(group.id(), value));
  return out;
}

}  // namespace moldau
