#include "coordinator/group/group_shard.h"

#include <utility>

#include "base/assert.h"
#include "coordinator/group/group_replies.h"

namespace moldau {

void add_group_tombstones(AnyGroup group, std::vector<GroupRecord>& records) {
  if (group.consumer) return consumer::add_tombstones(*group.consumer, records);
  records.push_back(group_tombstone(group.id()));
}

ClassicGroup* GroupShard::find(std::string_view group) {
  const auto at = groups_.find(group);
  return at == groups_.end() ? nullptr : &at->second;
}

const ClassicGroup* GroupShard::find(std::string_view group) const {
  const auto at = groups_.find(group);
  return at == groups_.end() ? nullptr : &at->second;
}

AnyGroup GroupShard::first_group(std::string_view from) const {
  const auto classic = groups_.lower_bound(from);
  const auto consumer = consumers_.all().lower_bound(from);
  if (consumer != consumers_.all().end() && (classic == groups_.end() || consumer->first < classic->first))
    return {.consumer = &consumer->second};
  return {.classic = classic == groups_.end() ? nullptr : &classic->second};
}

// ---- replay

Status GroupShard::replay(Bytes key, std::optional<Bytes> value, Offset offset, ProducerId producer) {
  TRY_ASSIGN(const AnyGroupRecord record, decode_group_record(key, value));
  if (const auto* o = std::get_if<OffsetRecordView>(&record)) {
    if (o->value) {
      ensure_group(o->key.group);
      offsets_.put(o->key, *o->value, offset, producer);
    } else {
      offsets_.remove(o->key);
    }
    return {};
  }
  ensured_group_.reset();
  if (const auto* g = std::get_if<GroupRecordView>(&record)) {
    const auto at = groups_.find(g->key.group);
    if (at != groups_.end()) groups_.erase(at);
    consumers_.erase(g->key.group);
    if (g->value)
      groups_.emplace(std::string(g->key.group), ClassicGroup::from_record(g->key.group, *g->value));
  } else {
    return replay_consumer_record(std::get<OtherRecord>(record).type, key, value);
  }
  return {};
}

// Offsets without a group are those of a simple consumer, which has no membership: a group is made for it.
void GroupShard::ensure_group(std::string_view group) {
  if (ensured_group_ == group) return;
  if (!find_any(group)) groups_.try_emplace(std::string(group), std::string(group));
  ensured_group_ = group;
}

Status GroupShard::replay_consumer_record(int16_t type, Bytes key, std::optional<Bytes> value) {
  TRY_ASSIGN(const auto change, consumer::decode_record(type, key, value));
  if (!change) return {};
  // After compaction a group's offsets can come first, and have created a classic group.
  if (const auto at = groups_.find(change->group); at != groups_.end() && change->creates_group)
    groups_.erase(at);
  consumers_.replay(*change);
  return {};
}

Effects GroupShard::loaded(Moment now) {
  Effects out;
  for (auto& [id, group] : groups_) {
    for (const auto& [member_id, member] : group.members())
      expect_heartbeat(group, member_id, member.session_timeout_ms, now);
    // Only if group.max.size was lowered: members get the chance to commit before some of them have to go.
    if (group.size() > static_cast<size_t>(options_.max_size))
      prepare_rebalance(group, "it has more members than group.max.size", now, out);
  }
  for (const auto& [id, group] : consumers_.all()) consumers_.start_timers(group, now.now);
  deadlines_.set({Timer::kOffsets, {}, {}}, now.now + options_.offsets_check_interval);
  return out;
}

// ---- deadlines

void GroupShard::expect(Timer timer, const ClassicGroup& group, int32_t within_ms, Moment now) {
  deadlines_.set({timer, group.id(), {}}, now.now + from_ms(within_ms));
}

void GroupShard::cancel(Timer timer, const ClassicGroup& group) {
  deadlines_.cancel({timer, group.id(), {}});
}

void GroupShard::expect_heartbeat(const ClassicGroup& group, std::string_view member_id, int32_t within_ms,
                                  Moment now) {
  deadlines_.set({Timer::kHeartbeat, group.id(), std::string(member_id)}, now.now + from_ms(within_ms));
}

void GroupShard::forget_heartbeat(const ClassicGroup& group, std::string_view member_id) {
  deadlines_.cancel({Timer::kHeartbeat, group.id(), std::string(member_id)});
}

std::optional<Instant> GroupShard::next_deadline() const {
  const auto classic = deadlines_.next(), consumer = consumers_.next_deadline();
  return classic && (!consumer || *classic <= *consumer) ? classic : consumer;
}

Effects GroupShard::expire(Moment now) {
  if (next_deadline() != deadlines_.next()) return expire_consumers(now);
  Effects out;
  const std::optional<Deadline> due = deadlines_.take_due(now.now);
  if (!due) return out;
  if (due->timer == Timer::kOffsets) {
    const bool all = expire_some_offsets(now, out);
    deadlines_.set(*due, all ? now.now + options_.offsets_check_interval : now.now);
    return out;
  }
  ClassicGroup* group = find(due->group);
  if (!group) return out;  // deleted meanwhile
  switch (due->timer) {
    case Timer::kHeartbeat: expire_member(*group, due->member, now, out); break;
    case Timer::kInitialJoin: extend_initial_rebalance(*group, now, out); break;
    case Timer::kJoin: complete_join(*group, now, out); break;
    case Timer::kSync: remove_unsynced(*group, now, out); break;
    case Timer::kOffsets: break;
  }
  return out;
}

Effects GroupShard::stored(const Storing& what, ErrorCode error, Moment now) {
  if (const auto* assignment = std::get_if<NewAssignment>(&what))
    return assignment_stored(*assignment, error, now);
  if (const auto* member = std::get_if<NewStaticMember>(&what))
    return static_member_stored(*member, error, now);
  if (const auto* write = std::get_if<ConsumerGroupWrite>(&what))
    return consumer_write_stored(*write, error, now);
  // A group whose first record isn't there doesn't exist; whoever made it begins anew.
  Effects out;
  const NewGroup& made = std::get<NewGroup>(what);
  if (error == ErrorCode::kNone) {
    consumers_.erase(made.group);  // an empty consumer group that it replaces
  } else {
    const auto at = groups_.find(made.group);
    ASSERT(at != groups_.end(), "it was made by the operation that has just failed");
    for (const auto& [id, member] : at->second.members()) forget_heartbeat(at->second, id);
    for (const auto& id : at->second.pending_joins()) forget_heartbeat(at->second, id);
    for (const Timer timer : {Timer::kJoin, Timer::kInitialJoin, Timer::kSync}) cancel(timer, at->second);
    groups_.erase(at);
    out.joins.push_back(join_error(made.call, "", storing_error(error)));
  }
  return out;
}

}  // namespace moldau
