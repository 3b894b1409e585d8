// The shard's requests and deadlines for consumer groups. It decides which kind of group an id names, converts between the kinds,
// and turns the plans of coordinator/group/consumer into effects.
#include <utility>

#include "coordinator/group/consumer/classic_members.h"
#include "coordinator/group/consumer/embedded_protocol.h"
#include "coordinator/group/consumer/rebalance.h"
#include "coordinator/group/group_conversion.h"
#include "coordinator/group/group_replies.h"
#include "coordinator/group/group_shard.h"

namespace moldau {
namespace {

constexpr int16_t kFirstJoinThatRequiresMemberId = 4;  // KIP-394

consumer::Client consumer_client(const GroupClient& client) {
  return {client.id, client.host, client.topic_access};
}

std::unexpected<Error> no_consumer_group(bool is_classic) {
  return fail(ErrorCode::kGroupIdNotFound,
              is_classic ? "The group is not a consumer group." : "The group does not exist.");
}

void add_records(std::vector<GroupRecord>& records, Effects& out) {
  out.replay = out.any_size = true;
  std::ranges::move(records, std::back_inserter(out.records));
}

void add_draft(consumer::GroupDraft& draft, const consumer::ClusterView& cluster, Effects& out,
               std::optional<std::string_view> client_reason = std::nullopt) {
  if (draft.records().empty()) return;
  add_records(draft.records(), out);
  const consumer::ConsumerGroup& group = draft.group();
  if (std::optional<consumer::RebalanceCause> cause = draft.cause()) {
    cause->action = with_client_reason(std::move(cause->action), client_reason);
    out.events.push_back(rebalance_started(group, *cause));
  }
  if (draft.completes_rebalance())
    out.events.push_back(rebalance_completed(group, cluster.assignor_of(group).name));
}

void add_removal(const consumer::ConsumerGroup& group, std::span<const std::string> members,
                 const std::string& action, consumer::ClusterView& cluster, Effects& out) {
  consumer::GroupDraft draft(group);
  consumer::remove_members(draft, cluster, members, action);
  add_draft(draft, cluster, out);
}

}  // namespace

// ---- the consumer protocol

Result<Outcome<consumer::HeartbeatResponse>> GroupShard::consumer_heartbeat(
    const consumer::HeartbeatRequest& request, const GroupClient& client, const Uuid& fresh, Moment now) {
  Outcome<consumer::HeartbeatResponse> out;
  const consumer::ConsumerGroup* existing = consumers_.find(request.group_id);
  ClassicGroup* classic = find(request.group_id);
  if (!existing && request.member_epoch != consumer::kJoinEpoch) return no_consumer_group(classic != nullptr);
  consumer::GroupDraft draft(existing ? *existing : consumer::ConsumerGroup(std::string(request.group_id)));

  if (request.member_epoch < 0) {
    TRY_ASSIGN(const auto departure, consumer::plan_leave(draft, request));
    if (departure) remove_consumers(*departure, now, out.effects);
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
    draft.set_epoch(consumer::ConsumerGroup::kFirstEpoch, 0);
    draft.set_assignment_epoch(consumer::ConsumerGroup::kFirstEpoch, 0);
  }
  const std::string_view member_id =
      request.member_id.empty() ? out.arena.keep(fresh.text()) : request.member_id;
  TRY_ASSIGN(out.response,
             consumer::plan_heartbeat(consumers_, draft, request, member_id, consumer_client(client), now));
  if (upgrades) {
    release_waiting_members(*classic, now, out.effects);
    consumers_.start_timers(draft.group(), now.now);
  }
  add_draft(draft, consumers_.cluster(), out.effects);
  return out;
}

// They retry, and then find a consumer group, or the classic group if the conversion could not be stored.
void GroupShard::release_waiting_members(ClassicGroup& group, Moment now, Effects& out) {
  for (const auto& [id, member] : group.members()) {
    const auto call = group.take_join(*group.member(id));
    if (!call) continue;
    out.joins.push_back(join_error(*call, id, ErrorCode::kRebalanceInProgress));
    expect_heartbeat(group, id, member.session_timeout_ms, now);
  }
  answer_syncs(group, ErrorCode::kRebalanceInProgress, now, out);
}

consumer::DescribedGroup GroupShard::describe_consumers(std::string_view group, Arena& arena) const {
  if (const consumer::ConsumerGroup* found = consumers_.find(group))
    return consumer::describe(*found, consumers_.cluster(), arena);
  consumer::DescribedGroup out;
  out.group_id = group;
  out.error_code = static_cast<int16_t>(ErrorCode::kGroupIdNotFound);
  out.error_message = arena.keep(no_consumer_group(find(group) != nullptr).error().message);
  return out;
}

// ---- members that leave

void GroupShard::remove_consumers(const consumer::Departure& departure, Moment now, Effects& out) {
  const consumer::ConsumerGroup& group = *consumers_.find(departure.group);
  for (const std::string& id : departure.members)
    consumers_.timers().cancel(consumer::kRebalanceTimers, group.id(), id);
  if (auto downgrade =
          downgrade_group(group, departure.members, consumers_.cluster(), options_.max_size, now.wall_ms)) {
    add_records(downgrade->records, out);
    const std::string& first = departure.members.front();
    out.storing = ConsumerGroupWrite{
        .group = group.id(),
        .downgrades = true,
        .rebalance_cause = cause_text({departure.action, first, group.member(first)->metadata}),
        .departing = departure.members,
        .departure_action = departure.action};
    return;
  }
  add_removal(group, departure.members, departure.action, consumers_.cluster(), out);
}

Effects GroupShard::expire_consumers(Moment now) {
  Effects out;
  auto expiry = consumers_.expire(now);
  if (const auto* departure = std::get_if<consumer::Departure>(&expiry))
    remove_consumers(*departure, now, out);
  if (auto* draft = std::get_if<consumer::GroupDraft>(&expiry)) add_draft(*draft, consumers_.cluster(), out);
  return out;
}

// ---- classic members

Effects GroupShard::join_consumers(const consumer::ConsumerGroup& group, const JoinRequest& request,
                                   const GroupClient& client, CallId call, const Uuid& fresh, Moment now) {
  Effects out;
  const auto refuse = [&](std::string_view member_id, ErrorCode error) {
    out.joins.push_back(join_error(call, member_id, error));
    return std::move(out);
  };
  const std::string member_id = request.member_id.empty() ? fresh.text() : std::string(request.member_id);
  if (const Status valid = consumer::check_classic_join(group, options_.consumer, request, member_id); !valid)
    return refuse("", valid.error().code);
  if (request.member_id.empty() && !request.group_instance_id &&
      client.version >= kFirstJoinThatRequiresMemberId)
    return refuse(member_id, ErrorCode::kMemberIdRequired);

  // The last member of the consumer protocol may be a static member that returns with the classic protocol.
  const std::string* replaced =
      request.group_instance_id ? group.static_member(*request.group_instance_id) : nullptr;
  const bool may_downgrade = options_.consumer.downgrade && replaced &&
                             !group.member(*replaced)->metadata->classic &&
                             group.classic_members() + 1 == group.size();
  consumer::GroupDraft draft(group);
  if (const Status joined = consumer::plan_classic_join(consumers_, draft, request, member_id,
                                                        consumer_client(client), may_downgrade, now);
      !joined)
    return refuse("", joined.error().code);

  const consumer::ConsumerGroup& after = draft.group();
  ConsumerGroupWrite write{.group = group.id()};
  write.join = {call, member_id, after.member(member_id)->current->epoch,
                std::string(request.protocols.front().name)};
  auto downgrade = may_downgrade
                       ? downgrade_group(after, {}, consumers_.cluster(), options_.max_size, now.wall_ms)
                       : std::nullopt;
  if (downgrade) {
    add_records(draft.records(), out);
    add_records(downgrade->records, out);
    write.downgrades = true;
    write.join->generation = after.epoch();
    write.join->protocol = std::move(downgrade->protocol);
    if (after.state() != consumer::State::kStable)
      write.rebalance_cause = "it was converted during a rebalance";
  } else {
    add_draft(draft, consumers_.cluster(), out, request.reason);
  }
  out.storing = std::move(write);
  return out;
}

Effects GroupShard::sync_consumers(const consumer::ConsumerGroup& group,
                                   const protocol::SyncGroupRequest& request, CallId call, Moment now) {
  auto assignment = consumer::classic_sync(consumers_, group, request, now.now);
  SyncReply reply = sync_error(call, assignment ? ErrorCode::kNone : assignment.error().code);
  if (assignment) {
    if (request.protocol_type)
      reply.response.protocol_type = reply.arena.keep(std::string(*request.protocol_type));
    if (request.protocol_name)
      reply.response.protocol_name = reply.arena.keep(std::string(*request.protocol_name));
    reply.response.assignment = reply.arena.keep_bytes(std::move(*assignment));
  }
  Effects out;
  out.syncs.push_back(std::move(reply));
  return out;
}

Effects GroupShard::consumer_write_stored(const ConsumerGroupWrite& what, ErrorCode error, Moment now) {
  Effects out;
  if (error != ErrorCode::kNone) {
    if (what.join) out.joins.push_back(join_error(what.join->call, "", storing_error(error)));
    // A retry would be refused too, and the departed members would keep their partitions. The group stays a consumer group.
    const bool too_large = error == ErrorCode::kMessageTooLarge || error == ErrorCode::kRecordListTooLarge;
    if (too_large && !what.departing.empty())
      add_removal(*consumers_.find(what.group), what.departing, what.departure_action, consumers_.cluster(),
                  out);
    return out;
  }
  if (what.join) {
    JoinReply& reply =
        out.joins.emplace_back(join_error(what.join->call, what.join->member_id, ErrorCode::kNone));
    reply.response.generation_id = what.join->generation;
    reply.response.protocol_type = consumer::kConsumerProtocolType;
    reply.response.protocol_name = reply.arena.keep(what.join->protocol);
  }
  if (!what.downgrades) return out;
  ClassicGroup& group = *find(what.group);
  group.remove(kDepartedMemberId);
  out.events.push_back(group_converted(group.id(), "classic", group.size()));
  // These may be left from the time before the group was upgraded.
  for (const Timer timer : {Timer::kJoin, Timer::kInitialJoin, Timer::kSync}) cancel(timer, group);
  for (const auto& [id, member] : group.members()) {
    consumers_.timers().cancel(consumer::kRebalanceTimers, group.id(), id);
    expect_heartbeat(group, id, member.session_timeout_ms, now);
  }
  if (!what.rebalance_cause.empty()) prepare_rebalance(group, what.rebalance_cause, now, out);
  return out;
}

}  // namespace moldau
