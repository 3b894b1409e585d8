#include "coordinator/group/consumer/consumer_kind.h"

#include <utility>

#include "coordinator/group/classic/group_replies.h"
#include "coordinator/group/consumer/classic_members.h"
#include "coordinator/group/consumer/embedded_protocol.h"
#include "coordinator/group/consumer/group_conversion.h"
#include "coordinator/group/consumer/rebalance.h"

namespace moldau::consumer {
namespace {

constexpr int16_t kFirstJoinThatRequiresMemberId = 4;  // KIP-394

using DescribeResponse = protocol::ConsumerGroupDescribeResponse;

// Without deleted topics.
DescribeResponse::Assignment described_partitions(const Assignment& partitions, const ClusterImage& image,
                                                  Arena& arena) {
  DescribeResponse::Assignment out{by_topic<DescribeResponse::TopicPartitions>(partitions)};
  std::erase_if(out.topic_partitions, [&](const auto& topic) { return !image.topic(topic.topic_id); });
  for (auto& topic : out.topic_partitions) topic.topic_name = arena.keep(image.topic(topic.topic_id)->name);
  return out;
}

std::string cause_text(const RebalanceCause& cause) {
  if (!cause.member) return cause.action;
  return member_action(cause.member_id, cause.member->client_id, cause.member->client_host, cause.action);
}

std::unexpected<Error> no_consumer_group(bool exists) {
  return fail(ErrorCode::kGroupIdNotFound,
              exists ? "The group is not a consumer group." : "The group does not exist.");
}

void add_records(std::vector<GroupRecord>& records, Effects& out) {
  out.replay = out.any_size = true;
  std::ranges::move(records, std::back_inserter(out.records));
}

void add_draft(GroupDraft& draft, const ClusterView& cluster, Effects& out,
               std::optional<std::string_view> client_reason = std::nullopt) {
  if (draft.records().empty()) return;
  add_records(draft.records(), out);
  const ConsumerGroup& group = draft.group();
  if (std::optional<RebalanceCause> cause = draft.cause()) {
    cause->action = with_client_reason(std::move(cause->action), client_reason);
    out.events.push_back(rebalance_started(group, group.epoch(), cause_text(*cause)));
  }
  if (draft.completes_rebalance())
    out.events.push_back(rebalance_completed(group, group.epoch(), cluster.assignor_of(group).name));
}

}  // namespace

ConsumerKind::ConsumerKind(GroupMap& groups, ClassicKind& classic, const Options& options)
    : groups_(groups), classic_(classic), consumers_(groups, options) {
  groups.on_remove([this](std::string_view id) { consumers_.cluster().forget_group(id); });
}

void ConsumerKind::loaded(Moment now, Effects& /*out*/) {
  for (const auto& [id, any] : groups_.all())
    if (const auto* group = dynamic_cast<ConsumerGroup*>(any.get())) consumers_.start_timers(*group, now.now);
}

// ---- the consumer protocol

Result<Outcome<HeartbeatResponse>> ConsumerKind::heartbeat(const HeartbeatRequest& request,
                                                           const GroupClient& client, const Uuid& fresh,
                                                           Moment now) {
  Outcome<HeartbeatResponse> out;
  Group* any = groups_.find(request.group_id);
  const auto* existing = dynamic_cast<ConsumerGroup*>(any);
  auto* classic = dynamic_cast<ClassicGroup*>(any);
  const bool may_create = request.member_epoch == kJoinEpoch && (!any || classic);
  if (!existing && !may_create) return no_consumer_group(any != nullptr);
  GroupDraft draft(existing ? *existing : ConsumerGroup(std::string(request.group_id)));

  if (request.member_epoch < 0) {
    TRY_ASSIGN(const auto departure, plan_leave(draft, request));
    if (departure) remove(*departure, now, out.effects);
    add_draft(draft, consumers_.cluster(), out.effects);
    out.response.member_id = request.member_id;
    out.response.member_epoch = request.member_epoch;
    return out;
  }

  const bool upgrades = classic && !classic->is(GroupState::kEmpty);
  if (classic) out.effects.records.push_back(group_tombstone(request.group_id));
  if (upgrades) {
    TRY(upgrade_group(*classic, consumers_.cluster(), draft));
    out.effects.events.push_back(group_converted(request.group_id, "consumer", classic->size()));
  } else if (!existing) {
    // Kafka 4.4 assumes these if they are missing, but earlier releases do not.
    draft.set_epoch(ConsumerGroup::kFirstEpoch, 0);
    draft.set_assignment_epoch(ConsumerGroup::kFirstEpoch, 0);
  }
  const std::string_view member_id =
      request.member_id.empty() ? out.arena.keep(fresh.text()) : request.member_id;
  TRY_ASSIGN(out.response, plan_heartbeat(consumers_, draft, request, member_id, client, now));
  if (upgrades) {
    classic_.release_waiting_members(*classic, now, out.effects);
    consumers_.start_timers(draft.group(), now.now);
  }
  add_draft(draft, consumers_.cluster(), out.effects);
  return out;
}

DescribedGroup ConsumerKind::describe(std::string_view group_id, Arena& arena) const {
  DescribedGroup out{.group_id = group_id};
  const ConsumerGroup* group = consumers_.find(group_id);
  if (!group) {
    out.error_code = static_cast<int16_t>(ErrorCode::kGroupIdNotFound);
    out.error_message = arena.keep(no_consumer_group(groups_.find(group_id) != nullptr).error().message);
    return out;
  }
  const ClusterView& cluster = consumers_.cluster();
  out.group_state = name_of(group->state());
  out.group_epoch = group->epoch();
  out.assignment_epoch = group->assignment_epoch();
  out.assignor_name = cluster.assignor_of(*group).name;
  group->members().for_each([&](const std::string& id, const Member& member) {
    const MemberMetadata& metadata = *member.metadata;
    auto& described = out.members.emplace_back();
    described.member_id = arena.keep(id);
    if (metadata.instance_id) described.instance_id = arena.keep(*metadata.instance_id);
    if (metadata.rack_id) described.rack_id = arena.keep(*metadata.rack_id);
    described.member_epoch = member.current->epoch;
    described.client_id = arena.keep(metadata.client_id);
    described.client_host = arena.keep(metadata.client_host);
    for (const std::string& topic : metadata.topics)
      described.subscribed_topic_names.push_back(arena.keep(topic));
    described.subscribed_topic_regex = arena.keep(metadata.regex);
    described.assignment = described_partitions(member.current->all_owned(), cluster.image(), arena);
    described.target_assignment = described_partitions(group->target(id), cluster.image(), arena);
    described.member_type = metadata.classic ? 0 : 1;
  });
  return out;
}

// ---- members that leave

void ConsumerKind::remove(const Departure& departure, Moment now, Effects& out) {
  const ConsumerGroup& group = *consumers_.find(departure.group);
  for (const std::string& id : departure.members)
    consumers_.timers().cancel(kRebalanceTimers, group.id(), id);
  auto downgrade = downgrade_group(group, departure.members, consumers_.cluster(),
                                   classic_.options().max_size, now.wall_ms);
  if (!downgrade) return remove_without_downgrade(departure, out);
  add_records(downgrade->records, out);
  const std::string& first = departure.members.front();
  std::string cause = cause_text({departure.action, first, group.member(first)->metadata});
  out.then = [this, departure, cause = std::move(cause)](ErrorCode error, Moment stored_at) {
    if (error == ErrorCode::kNone) return downgraded(departure.group, cause, stored_at);
    Effects next;
    // A retry would be refused too, and the departed members would keep their partitions. The group stays a consumer group.
    if (error == ErrorCode::kMessageTooLarge || error == ErrorCode::kRecordListTooLarge)
      remove_without_downgrade(departure, next);
    return next;
  };
}

void ConsumerKind::remove_without_downgrade(const Departure& departure, Effects& out) {
  GroupDraft draft(*consumers_.find(departure.group));
  remove_members(draft, consumers_.cluster(), departure.members, departure.action);
  add_draft(draft, consumers_.cluster(), out);
}

// The classic group's record has been replayed. Without a cause the group is stable.
Effects ConsumerKind::downgraded(std::string_view group_id, std::string_view rebalance_cause, Moment now) {
  Effects out;
  ClassicGroup& group = *groups_.find<ClassicGroup>(group_id);
  group.remove(kDepartedMemberId);
  out.events.push_back(group_converted(group.id(), "classic", group.size()));
  for (const auto& [id, member] : group.members()) consumers_.timers().cancel(kRebalanceTimers, group_id, id);
  classic_.activate(group, rebalance_cause, now, out);
  return out;
}

Effects ConsumerKind::expire(Moment now) {
  Effects out;
  auto expiry = consumers_.expire(now);
  if (const auto* departure = std::get_if<Departure>(&expiry)) remove(*departure, now, out);
  if (auto* draft = std::get_if<GroupDraft>(&expiry)) add_draft(*draft, consumers_.cluster(), out);
  return out;
}

// ---- classic members

Effects ConsumerKind::join(const ConsumerGroup& group, const protocol::JoinGroupRequest& request,
                           const GroupClient& client, CallId call, const Uuid& fresh, Moment now) {
  Effects out;
  const Options& options = consumers_.cluster().options();
  const std::string member_id = request.member_id.empty() ? fresh.text() : std::string(request.member_id);
  if (const Status valid = check_classic_join(group, options, request, member_id); !valid)
    return refused_join(call, "", valid.error().code);
  if (request.member_id.empty() && !request.group_instance_id &&
      client.version >= kFirstJoinThatRequiresMemberId)
    return refused_join(call, member_id, ErrorCode::kMemberIdRequired);

  // The last member of the consumer protocol may be a static member that returns with the classic protocol.
  const std::string* replaced =
      request.group_instance_id ? group.static_member(*request.group_instance_id) : nullptr;
  const bool may_downgrade = options.downgrade && replaced && !group.member(*replaced)->metadata->classic &&
                             group.classic_members() + 1 == group.size();
  GroupDraft draft(group);
  if (const Status joined =
          plan_classic_join(consumers_, draft, request, member_id, client, may_downgrade, now);
      !joined)
    return refused_join(call, "", joined.error().code);

  const ConsumerGroup& after = draft.group();
  auto downgrade = may_downgrade ? downgrade_group(after, {}, consumers_.cluster(),
                                                   classic_.options().max_size, now.wall_ms)
                                 : std::nullopt;
  if (downgrade) {
    add_records(draft.records(), out);
    add_records(downgrade->records, out);
  } else {
    add_draft(draft, consumers_.cluster(), out, request.reason);
  }
  JoinReply reply = join_error(call, member_id, ErrorCode::kNone);
  reply.response.generation_id = downgrade ? after.epoch() : after.member(member_id)->current->epoch;
  reply.response.protocol_type = kConsumerProtocolType;
  reply.response.protocol_name =
      reply.arena.keep(downgrade ? downgrade->protocol : std::string(request.protocols.front().name));
  const std::string_view cause = after.state() == State::kStable ? "" : "it was converted during a rebalance";
  out.then = [this, id = group.id(), downgrades = downgrade.has_value(), cause, reply = std::move(reply)](
                 ErrorCode error, Moment stored_at) mutable {
    if (error != ErrorCode::kNone) return refused_join(reply.call, "", storing_error(error));
    Effects next = downgrades ? downgraded(id, cause, stored_at) : Effects();
    next.joins.insert(next.joins.begin(), std::move(reply));
    return next;
  };
  return out;
}

Effects ConsumerKind::sync(const ConsumerGroup& group, const protocol::SyncGroupRequest& request, CallId call,
                           Moment now) {
  auto assignment = classic_sync(consumers_, group, request, now.now);
  if (!assignment) return refused_sync(call, assignment.error().code);
  SyncReply reply{call, {}, {}};
  if (request.protocol_type)
    reply.response.protocol_type = reply.arena.keep(std::string(*request.protocol_type));
  if (request.protocol_name)
    reply.response.protocol_name = reply.arena.keep(std::string(*request.protocol_name));
  reply.response.assignment = reply.arena.keep_bytes(std::move(*assignment));
  Effects out;
  out.syncs.push_back(std::move(reply));
  return out;
}

ErrorCode ConsumerKind::heartbeat(const ConsumerGroup& group, const protocol::HeartbeatRequest& request,
                                  Moment now) {
  return classic_heartbeat(consumers_, group, request, now.now);
}

Outcome<protocol::LeaveGroupResponse> ConsumerKind::leave(const ConsumerGroup& group,
                                                          const protocol::LeaveGroupRequest& request,
                                                          Moment now) {
  Outcome<protocol::LeaveGroupResponse> out;
  if (auto departure = classic_leave(group, request, out.response)) {
    // Clients give one reason for all members of a request.
    departure->action = with_client_reason(std::move(departure->action), request.members.front().reason);
    remove(*departure, now, out.effects);
  }
  return out;
}

}  // namespace moldau::consumer
