// Offsets: OffsetCommit, OffsetFetch, OffsetDelete, and what becomes of offsets that nobody needs any more (KIP-211).
#include <algorithm>
#include <utility>

#include "base/java_text.h"
#include "base/simulation_hooks.h"
#include "coordinator/group/group_shard.h"

namespace moldau {
namespace {

constexpr int16_t kFirstCommitWithGroupIdNotFound = 9;
constexpr int64_t kDefaultRetention = -1;
constexpr int kGroupsPerExpiry = 500;

template <class Response>
void fail_all(const protocol::OffsetCommitRequest& request, ErrorCode error, Response& response) {
  for (const auto& topic : request.topics) {
    auto& answered = response.topics.emplace_back();
    answered.name = topic.name;
    answered.topic_id = topic.topic_id;
    for (const auto& p : topic.partitions)
      answered.partitions.push_back({p.partition_index, static_cast<int16_t>(error)});
  }
}

bool of_another_topic(const CommittedOffset& offset, const Uuid& topic_id) {
  return !offset.topic_id.is_zero() && !topic_id.is_zero() && offset.topic_id != topic_id;
}

void fill(const CommittedOffset& from, protocol::OffsetFetchResponse::OffsetFetchResponsePartitions& to,
          Arena& arena) {
  to.committed_offset = from.offset;
  to.committed_leader_epoch = from.leader_epoch;
  if (!from.metadata.empty()) to.metadata = arena.keep(from.metadata);
}

}  // namespace

// ---- committing

Result<consumer::CommitPermit> GroupShard::permit_commit(const consumer::Committer& committer, Moment now) {
  ClassicGroup* group = find(committer.group_id);
  if (!group) {
    if (const auto* consumers = consumers_.find(committer.group_id))
      return consumer::permit_commit(*consumers, committer);
    // A consumer without membership, or an administrator: a group is made for the offsets.
    if (committer.epoch < 0) return {};
    return fail(committer.version >= kFirstCommitWithGroupIdNotFound ? ErrorCode::kGroupIdNotFound
                                                                     : ErrorCode::kIllegalGeneration);
  }
  if (committer.epoch < 0 && group->is(GroupState::kEmpty)) return {};
  if (committer.epoch >= 0 || !committer.member_id.empty() || committer.instance_id) {
    if (const ErrorCode error = group->validate(committer.member_id, committer.instance_id, committer.epoch);
        error != ErrorCode::kNone)
      return fail(error);
    if (committer.epoch != group->generation()) return fail(ErrorCode::kIllegalGeneration);
  } else if (!committer.transactional) {
    return fail(ErrorCode::kUnknownMemberId);  // others are members
  }
  if (committer.transactional) return {};
  // Its partitions may belong to another member by now.
  if (group->is(GroupState::kCompletingRebalance)) return fail(ErrorCode::kRebalanceInProgress);
  if (const ClassicMember* member = group->member(committer.member_id))
    expect_heartbeat(*group, member->id, member->session_timeout_ms, now);
  return {};
}

Outcome<protocol::OffsetCommitResponse> GroupShard::commit(const protocol::OffsetCommitRequest& request,
                                                           const GroupClient& client, Moment now,
                                                           const std::vector<Uuid>& deleted_topics) {
  const auto refuse = [&](ErrorCode error) {
    Outcome<protocol::OffsetCommitResponse> refused;
    // Only a producer gets here with a version that lacks this code.
    if (error == ErrorCode::kStaleMemberEpoch && client.version < kFirstCommitWithGroupIdNotFound)
      error = ErrorCode::kIllegalGeneration;
    fail_all(request, error, refused.response);
    return refused;
  };
  const auto permit =
      permit_commit({request.group_id, request.member_id, request.group_instance_id,
                     request.generation_id_or_member_epoch, client.version, client.transactional},
                    now);
  if (!permit) return refuse(permit.error().code);
  Outcome<protocol::OffsetCommitResponse> out;
  out.effects.replay = true;
  for (const auto& topic : request.topics) {
    auto& answered = out.response.topics.emplace_back();
    answered.name = topic.name;
    answered.topic_id = topic.topic_id;
    for (const auto& p : topic.partitions) {
      const std::string_view metadata = p.committed_metadata.value_or("");
      const bool too_long = p.committed_metadata &&
                            std::cmp_greater(java_length(metadata), options_.offset_metadata_max_length);
      const ErrorCode error = too_long ? ErrorCode::kOffsetMetadataTooLarge : ErrorCode::kNone;
      answered.partitions.push_back({p.partition_index, static_cast<int16_t>(error)});
      if (too_long) continue;
      if (const ErrorCode stale = permit->check({topic.topic_id, PartitionId(p.partition_index)});
          stale != ErrorCode::kNone)
        return refuse(stale);
      if (std::ranges::binary_search(deleted_topics, topic.topic_id)) continue;
      protocol::OffsetCommitValue value;
      value.offset = p.committed_offset;
      value.leader_epoch = p.committed_leader_epoch;
      value.metadata = metadata;
      value.commit_timestamp = now.wall_ms;
      if (request.retention_time_ms != kDefaultRetention)
        value.expire_timestamp = wall_after(now.wall_ms, request.retention_time_ms);
      value.topic_id = topic.topic_id;
      out.effects.records.push_back(offset_record(request.group_id, topic.name, p.partition_index, value));
    }
  }
  return out;
}

// ---- fetching

protocol::OffsetFetchResponse::OffsetFetchResponseGroup GroupShard::fetch(
    const protocol::OffsetFetchRequest::OffsetFetchRequestGroup& request, bool require_stable,
    Arena& arena) const {
  protocol::OffsetFetchResponse::OffsetFetchResponseGroup out;
  out.group_id = request.group_id;
  const AnyGroup group = find_any(request.group_id);
  if (group.consumer)
    out.error_code = static_cast<int16_t>(
        consumer::check_offset_fetch(*group.consumer, request.member_id, request.member_epoch));
  if (out.error_code != 0) return out;
  const OffsetStore::Topics* committed = group ? offsets_.of_group(request.group_id) : nullptr;
  const auto answer = [&](std::string_view topic, int32_t partition, const CommittedOffset* offset,
                          auto& partitions) {
    auto& p = partitions.emplace_back();
    p.partition_index = partition;
    p.committed_offset = -1;
    if (require_stable && offsets_.is_pending(request.group_id, topic, partition))
      p.error_code = static_cast<int16_t>(ErrorCode::kUnstableOffsetCommit);
    else if (offset)
      fill(*offset, p, arena);
  };
  if (!request.topics) {
    if (!committed) return out;
    for (const auto& [topic, partitions] : *committed) {
      auto& answered = out.topics.emplace_back();
      answered.name = arena.keep(topic);
      for (const auto& [partition, offset] : partitions.all())
        answer(topic, partition, &offset, answered.partitions);
    }
    return out;
  }
  for (const auto& topic : *request.topics) {
    auto& answered = out.topics.emplace_back();
    answered.name = topic.name;
    answered.topic_id = topic.topic_id;
    for (const int32_t partition : topic.partition_indexes) {
      const CommittedOffset* offset =
          committed ? offsets_.find(request.group_id, topic.name, partition) : nullptr;
      if (offset && of_another_topic(*offset, topic.topic_id)) offset = nullptr;
      answer(topic.name, partition, offset, answered.partitions);
    }
  }
  return out;
}

// ---- deleting

Outcome<protocol::OffsetDeleteResponse> GroupShard::delete_offsets(
    const protocol::OffsetDeleteRequest& request, const GroupClient& client) const {
  Outcome<protocol::OffsetDeleteResponse> out;
  const auto refuse = [&](ErrorCode error) {
    out.response.error_code = static_cast<int16_t>(error);
    return std::move(out);
  };
  if (request.group_id.empty()) return refuse(ErrorCode::kInvalidGroupId);
  const AnyGroup group = find_any(request.group_id);
  if (!group) return refuse(ErrorCode::kGroupIdNotFound);
  // Of members that aren't consumers nobody knows what they read.
  if (group.classic && !group.is_empty() && !group.classic->uses_consumer_protocol())
    return refuse(ErrorCode::kNonEmptyGroup);
  out.effects.replay = true;
  for (const auto& topic : request.topics) {
    auto& answered = out.response.topics.emplace_back();
    answered.name = topic.name;
    const bool subscribed = group.is_subscribed_to(topic.name);
    for (const auto& p : topic.partitions) {
      auto& answer = answered.partitions.emplace_back();
      answer.partition_index = p.partition_index;
      if (subscribed)
        answer.error_code = static_cast<int16_t>(ErrorCode::kGroupSubscribedToTopic);
      else if (offsets_.find(request.group_id, topic.name, p.partition_index) ||
               offsets_.is_pending(request.group_id, topic.name, p.partition_index))
        out.effects.records.push_back(offset_tombstone(request.group_id, topic.name, p.partition_index));
    }
  }
  if (const size_t deleted = out.effects.records.size(); deleted > 0)
    out.effects.events.push_back(offsets_deleted(request.group_id, deleted, client));
  return out;
}

Effects GroupShard::forget_topics(const IsTopicDeleted& is_deleted) const {
  Effects out;
  out.atomic = false;
  out.replay = true;
  for (const auto& [group, of_group] : offsets_.groups()) {
    const size_t before = out.records.size();
    for (const auto& [topic, partitions] : of_group) {
      std::optional<Uuid> checked;  // a topic's offsets nearly always have the same id
      bool deleted = false;
      for (const auto& [partition, offset] : partitions.all()) {
        if (std::exchange(checked, offset.topic_id) != offset.topic_id)
          deleted = is_deleted(topic, offset.topic_id);
        if (deleted) out.records.push_back(offset_tombstone(group, topic, partition));
      }
    }
    if (out.records.size() > before)
      out.events.push_back(offsets_of_deleted_topics_removed(group, out.records.size() - before));
  }
  // A tombstone removes the committed offset too, which may belong to a new topic with the same name.
  offsets_.each_pending_offset(
      [&](std::string_view group, std::string_view topic, int32_t partition, const CommittedOffset& offset) {
        if (is_deleted(topic, offset.topic_id) && !offsets_.find(group, topic, partition))
          out.records.push_back(offset_tombstone(group, topic, partition));
      });
  return out;
}

// ---- expiry

// True: nothing is left of the group's offsets.
bool GroupShard::expire_group_offsets(AnyGroup group, WallMs now, std::vector<GroupRecord>& records) {
  const OffsetStore::Topics* committed = offsets_.of_group(group.id());
  if (!committed) return !offsets_.has_pending(group.id());
  const ClassicGroup* classic = group.classic;
  const bool knows_topics =
      !classic || !classic->protocol_type() ||
      (classic->is(GroupState::kStable) && classic->uses_consumer_protocol() && classic->subscribed_topics());
  if (!knows_topics && !group.is_empty()) return false;
  const WallMs last_change = classic ? unchanged_since(*classic) : unchanged_since(*group.consumer, now);
  bool all = true;
  for (const auto& [topic, partitions] : *committed) {
    if (group.is_subscribed_to(topic)) {
      all = false;
      continue;
    }
    const WallMs unused_since =
        group.is_empty() ? last_change : retention_.unsubscribed_since(group.id(), topic, last_change);
    for (const auto& [partition, offset] : partitions.all()) {
      const WallMs since = std::max(unused_since, offset.committed_ms);
      const bool expired = offset.expires_ms != -1 ? now >= offset.expires_ms
                                                   : ms_between(since, now) >= options_.offsets_retention_ms;
      if (expired && !offsets_.is_pending(group.id(), topic, partition))
        records.push_back(offset_tombstone(group.id(), topic, partition));
      else
        all = false;
    }
  }
  return all && !offsets_.has_pending(group.id());
}

// Some groups at a time, so that the lane isn't held up. False: there are more.
bool GroupShard::expire_some_offsets(Moment now, Effects& out) {
  out.atomic = false;
  out.replay = true;
  AnyGroup group = first_group(expired_up_to_);
  const int max_groups = internal_limit("groups per offset expiry", kGroupsPerExpiry);
  for (int looked_at = 0; group && looked_at < max_groups; group = next_group(group), ++looked_at) {
    const size_t before = out.records.size();
    const bool removed = expire_group_offsets(group, now.wall_ms, out.records) && group.is_empty();
    if (const size_t expired = out.records.size() - before; expired > 0 || removed)
      out.events.push_back(offsets_expired(group.id(), expired, removed));
    if (removed) add_group_tombstones(group, out.records);
    if (removed || !group.consumer) continue;
    if (auto record = empty_since_record(*group.consumer, now.wall_ms))
      out.records.push_back(std::move(*record));
  }
  if (!group) retention_.end_check();
  expired_up_to_ = group ? group.id() : std::string();
  return !group;
}

}  // namespace moldau
