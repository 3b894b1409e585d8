#include "coordinator/group/group_shard.h"

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "base/assert.h"
#include "coordinator/group/classic/group_replies.h"
#include "coordinator/group/streams/streams_kind.h"

namespace moldau {

GroupShard::GroupShard(const GroupOptions& options)
    : offset_manager_(groups_, offsets_, options.offsets),
      classic_(add_kind<ClassicKind>(options.classic)),
      consumers_(add_kind<consumer::ConsumerKind>(classic_, options.consumer)),
      streams_(add_kind<streams::StreamsKind>(options.streams)) {}

GroupKind& GroupShard::adopt(std::unique_ptr<GroupKind> kind) {
  for (const protocol::GroupRecordType type : kind->record_types()) {
    ASSERT(!kind_by_record_.contains(type), "a record type belongs to one kind of group");
    kind_by_record_[type] = kind.get();
  }
  return *kinds_.emplace_back(std::move(kind));
}

// ---- replay

Status GroupShard::replay(Bytes key, std::optional<Bytes> value, Offset offset, ProducerId producer) {
  using enum protocol::GroupRecordType;
  TRY_ASSIGN(const auto type, group_record_type(key));
  if (type == kOffsetCommit) return replay_offset(OffsetRecordView::decode(key, value), offset, producer);
  if (type == kLegacyOffsetCommit) return replay_offset(decode_legacy_offset(key, value), offset, producer);
  ensured_group_.reset();
  const auto kind = kind_by_record_.find(type);
  return kind == kind_by_record_.end() ? Status() : kind->second->replay(type, key, value);
}

Status GroupShard::replay_offset(const Result<OffsetRecordView>& record, Offset offset, ProducerId producer) {
  if (!record) return std::unexpected(record.error());
  if (!record->value) {
    offsets_.remove(record->key);
    return {};
  }
  // Offsets without a group are those of a simple consumer, which has no membership: a group is made for it.
  if (const std::string_view group = record->key.group; ensured_group_ != group) {
    if (!groups_.find(group)) groups_.put(std::make_unique<ClassicGroup>(std::string(group)));
    ensured_group_ = group;
  }
  offsets_.put(record->key, *record->value, offset, producer);
  return {};
}

Effects GroupShard::loaded(Moment now) {
  Effects out;
  for (const auto& kind : kinds_) kind->loaded(now, out);
  offset_manager_.schedule_expiry(now.now);
  return out;
}

// ---- requests

Effects GroupShard::join(const protocol::JoinGroupRequest& request, const GroupClient& client, CallId call,
                         const Uuid& fresh, Moment now) {
  if (request.group_id.empty()) return refused_join(call, request.member_id, ErrorCode::kInvalidGroupId);
  if (request.session_timeout_ms < classic_.options().min_session_timeout_ms ||
      request.session_timeout_ms > classic_.options().max_session_timeout_ms)
    return refused_join(call, request.member_id, ErrorCode::kInvalidSessionTimeout);
  const Group* any = groups_.find(request.group_id);
  const auto* group = dynamic_cast<const consumer::ConsumerGroup*>(any);
  if (group && !group->is_empty()) return consumers_.join(*group, request, client, call, fresh, now);
  const bool converts = group || (dynamic_cast<const streams::StreamsGroup*>(any) && any->is_empty());
  if (any && !converts && !dynamic_cast<const ClassicGroup*>(any))
    return refused_join(call, request.member_id, ErrorCode::kInconsistentGroupProtocol);
  return classic_.join(request, client, call, fresh, now);
}

Effects GroupShard::sync(const protocol::SyncGroupRequest& request, CallId call, Moment now) {
  if (request.group_id.empty()) return refused_sync(call, ErrorCode::kInvalidGroupId);
  const auto* group = groups_.find<consumer::ConsumerGroup>(request.group_id);
  return group ? consumers_.sync(*group, request, call, now) : classic_.sync(request, call);
}

ErrorCode GroupShard::heartbeat(const protocol::HeartbeatRequest& request, Moment now) {
  if (request.group_id.empty()) return ErrorCode::kInvalidGroupId;
  const auto* group = groups_.find<consumer::ConsumerGroup>(request.group_id);
  return group ? consumers_.heartbeat(*group, request, now) : classic_.heartbeat(request, now);
}

Outcome<protocol::LeaveGroupResponse> GroupShard::leave(const protocol::LeaveGroupRequest& request,
                                                        Moment now) {
  if (request.group_id.empty()) return {{.error_code = static_cast<int16_t>(ErrorCode::kInvalidGroupId)}};
  const auto* group = groups_.find<consumer::ConsumerGroup>(request.group_id);
  return group ? consumers_.leave(*group, request, now) : classic_.leave(request, now);
}

Outcome<protocol::OffsetCommitResponse> GroupShard::commit(const protocol::OffsetCommitRequest& request,
                                                           const GroupClient& client, Moment now,
                                                           const std::vector<Uuid>& deleted_topics) {
  const Committer committer{request.member_id, request.group_instance_id,
                            request.generation_id_or_member_epoch, client.version, client.transactional};
  const auto permit = offset_manager_.permit_commit(request.group_id, committer);
  if (permit && !client.transactional) classic_.extend_session(request.group_id, request.member_id, now);
  return offset_manager_.commit(request, permit, client.version, now, deleted_topics);
}

GroupShard::Listed GroupShard::list(const Filter& states, const Filter& types) const {
  Listed out;
  for (const auto& [id, group] : groups_.all()) {
    const auto [type, state, protocol_type] = group->listing();
    if (!states.empty() && !states.contains(lower_case(state))) continue;
    if (!types.empty() && !types.contains(lower_case(type))) continue;
    out.response.push_back({.group_id = out.arena.keep(id),
                            .protocol_type = out.arena.keep(std::string(protocol_type)),
                            .group_state = state,
                            .group_type = type});
  }
  std::ranges::stable_partition(out.response, [](const auto& g) { return g.group_type != "classic"; });
  return out;
}

protocol::DeleteGroupsResponse::DeletableGroupResult GroupShard::remove_group(
    std::string_view group, Effects& out, const GroupClient& client) const {
  const Group* found = groups_.find(group);
  if (!found) return {group, static_cast<int16_t>(ErrorCode::kGroupIdNotFound)};
  if (!found->is_empty()) return {group, static_cast<int16_t>(ErrorCode::kNonEmptyGroup)};
  if (found->has_remote_state()) return {group, static_cast<int16_t>(ErrorCode::kCoordinatorNotAvailable)};
  const size_t before = out.records.size();
  out.replay = true;
  out.atomic = false;  // they may exceed one batch; a group's own tombstone follows those of its offsets
  offset_manager_.add_tombstones(group, out.records);
  out.events.push_back(group_deleted(group, out.records.size() - before, client));
  found->add_tombstones(out.records);
  return {group};
}

Effects GroupShard::remove_members(std::string_view group, std::string_view reason, Moment now) {
  std::vector<std::string> ids;
  const auto add = [&](const std::string& id, const auto& /*member*/) { ids.push_back(id); };
  if (const auto* classic = groups_.find<ClassicGroup>(group))
    for (const auto& [id, member] : classic->members()) add(id, member);
  if (const auto* consumers = groups_.find<consumer::ConsumerGroup>(group))
    consumers->members().for_each(add);
  if (const auto* streams = groups_.find<streams::StreamsGroup>(group); streams && !streams->is_empty()) {
    streams->members().for_each(add);
    auto left =
        streams_.heartbeat({.group_id = group, .member_id = ids.front(), .member_epoch = -1}, {}, now);
    return left ? std::move(left->effects) : Effects();
  }
  if (ids.empty()) return {};
  protocol::LeaveGroupRequest request{.group_id = group};
  for (const std::string& id : ids) request.members.push_back({.member_id = id, .reason = reason});
  return leave(request, now).effects;
}

// ---- deadlines

std::optional<Instant> GroupShard::next_deadline() const {
  std::optional<Instant> first = offset_manager_.next_deadline();
  for (const auto& kind : kinds_)
    if (const auto next = kind->next_deadline(); next && (!first || *next < *first)) first = next;
  return first;
}

Effects GroupShard::expire(Moment now) {
  const std::optional<Instant> first = next_deadline();
  if (!first || *first > now.now) return {};
  if (first == offset_manager_.next_deadline()) return offset_manager_.expire(now);
  return (*std::ranges::find(kinds_, first, &GroupKind::next_deadline))->expire(now);
}

}  // namespace moldau
