#include "coordinator/group/offsets/offset_manager.h"

#include <algorithm>
#include <utility>

#include "base/java_text.h"
#include "base/simulation_hooks.h"
#include "coordinator/group/offsets/kept_offsets.h"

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

Result<CommitPermit> OffsetManager::permit_commit(std::string_view group, const Committer& committer) const {
  if (const Group* found = groups_.find(group)) return found->permit_commit(committer);
  // A consumer without membership, or an administrator: a group is made for the offsets.
  if (committer.epoch < 0) return {};
  return fail(committer.version >= kFirstCommitWithGroupIdNotFound ? ErrorCode::kGroupIdNotFound
                                                                   : ErrorCode::kIllegalGeneration);
}

Outcome<protocol::OffsetCommitResponse> OffsetManager::commit(const protocol::OffsetCommitRequest& request,
                                                              const Result<CommitPermit>& permit,
                                                              int16_t version, Moment now,
                                                              const std::vector<Uuid>& deleted_topics) const {
  const auto refuse = [&](ErrorCode error) {
    Outcome<protocol::OffsetCommitResponse> refused;
    // Only a producer gets here with a version that lacks this code.
    if (error == ErrorCode::kStaleMemberEpoch && version < kFirstCommitWithGroupIdNotFound)
      error = ErrorCode::kIllegalGeneration;
    fail_all(request, error, refused.response);
    return refused;
  };
  if (!permit) return refuse(permit.error().code);
  Outcome<protocol::OffsetCommitResponse> out;
  out.effects.replay = true;
  for (const auto& topic : request.topics) {
    auto& answered = out.response.topics.emplace_back();
    answered.name = topic.name;
    answered.topic_id = topic.topic_id;
    for (const auto& p : topic.partitions) {
      const std::string_view metadata = p.committed_metadata.value_or("");
      const bool too_long =
          p.committed_metadata && std::cmp_greater(java_length(metadata), options_.metadata_max_length);
      const ErrorCode error = too_long ? ErrorCode::kOffsetMetadataTooLarge : ErrorCode::kNone;
      answered.partitions.push_back({p.partition_index, static_cast<int16_t>(error)});
      if (too_long) continue;
      const TopicPartition partition{topic.topic_id, PartitionId(p.partition_index)};
      if (const ErrorCode stale = *permit ? (*permit)(topic.name, partition) : ErrorCode::kNone;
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

Outcome<protocol::OffsetCommitResponse> OffsetManager::copy(const protocol::OffsetCommitRequest& request,
                                                            const std::map<TopicPartition, Offset>& ends,
                                                            WallMs now_ms) const {
  const bool is_idle =
      permit_commit(request.group_id, {"", std::nullopt, -1, kFirstCommitWithGroupIdNotFound, false})
          .has_value();
  Outcome<protocol::OffsetCommitResponse> out;
  out.effects.atomic = false;
  out.effects.replay = true;
  for (const auto& topic : request.topics) {
    for (const auto& p : topic.partitions) {
      const CommittedOffset* known = offsets_.find(request.group_id, topic.name, p.partition_index);
      if (known && of_another_topic(*known, topic.topic_id)) known = nullptr;
      if (!is_idle || (known && !known->copied) ||
          offsets_.is_pending(request.group_id, topic.name, p.partition_index)) {
        out.response.topics.push_back(
            {topic.name,
             topic.topic_id,
             {{p.partition_index, static_cast<int16_t>(ErrorCode::kNonEmptyGroup)}}});
        continue;
      }
      // A new leader's high watermark may be lower than one that was used before.
      const int64_t end = std::max(ends.at({topic.topic_id, PartitionId(p.partition_index)}).value,
                                   known ? known->offset : 0);
      const protocol::OffsetCommitValue value{.offset = std::min(p.committed_offset, end),
                                              .metadata = p.committed_metadata.value_or(""),
                                              .commit_timestamp = now_ms,
                                              .topic_id = topic.topic_id,
                                              .copied = true};
      if (!known || known->offset != value.offset || known->metadata != value.metadata)
        out.effects.records.push_back(offset_record(request.group_id, topic.name, p.partition_index, value));
    }
  }
  return out;
}

// ---- fetching

protocol::OffsetFetchResponse::OffsetFetchResponseGroup OffsetManager::fetch(
    const protocol::OffsetFetchRequest::OffsetFetchRequestGroup& request, bool require_stable,
    Arena& arena) const {
  protocol::OffsetFetchResponse::OffsetFetchResponseGroup out;
  out.group_id = request.group_id;
  const Group* group = groups_.find(request.group_id);
  if (group)
    out.error_code = static_cast<int16_t>(group->check_offset_fetch(request.member_id, request.member_epoch));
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
      if (holds_kept_offsets(topic)) continue;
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

Outcome<protocol::OffsetDeleteResponse> OffsetManager::delete_offsets(
    const protocol::OffsetDeleteRequest& request, const GroupClient& client) const {
  Outcome<protocol::OffsetDeleteResponse> out;
  const auto refuse = [&](ErrorCode error) {
    out.response.error_code = static_cast<int16_t>(error);
    return std::move(out);
  };
  if (request.group_id.empty()) return refuse(ErrorCode::kInvalidGroupId);
  const Group* group = groups_.find(request.group_id);
  if (!group) return refuse(ErrorCode::kGroupIdNotFound);
  if (const ErrorCode error = group->check_offset_delete(); error != ErrorCode::kNone) return refuse(error);
  out.effects.replay = true;
  for (const auto& topic : request.topics) {
    auto& answered = out.response.topics.emplace_back();
    answered.name = topic.name;
    const bool subscribed = group->is_subscribed_to(topic.name);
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

Effects OffsetManager::forget_topics(const IsTopicDeleted& is_deleted) const {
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

void OffsetManager::add_tombstones(std::string_view group, std::vector<GroupRecord>& records) const {
  if (const OffsetStore::Topics* committed = offsets_.of_group(group)) {
    for (const auto& [topic, partitions] : *committed)
      for (const auto& [partition, offset] : partitions.all())
        records.push_back(offset_tombstone(group, topic, partition));
  }
  offsets_.each_pending(group, [&](std::string_view topic, int32_t partition) {
    if (!offsets_.find(group, topic, partition)) records.push_back(offset_tombstone(group, topic, partition));
  });
}

// ---- expiry

// No record says when a topic lost its last subscriber, but that was no later than the group's last rebalance. The first check that
// finds the topic unsubscribed remembers that time, so that later rebalances do not postpone the expiry.
WallMs OffsetManager::unsubscribed_since(const std::string& group, const std::string& topic,
                                         WallMs last_change) {
  std::pair key(group, topic);
  const auto known = previous_check_.extract(key);
  return current_check_[std::move(key)] = known ? known.mapped() : last_change;
}

// True: nothing is left of the group's offsets.
bool OffsetManager::expire_group_offsets(const Group& group, WallMs now, std::vector<GroupRecord>& records) {
  const OffsetStore::Topics* committed = offsets_.of_group(group.id());
  if (!committed) return !offsets_.has_pending(group.id());
  const std::optional<WallMs> last_change = group.unchanged_since(now);
  if (!last_change) return false;
  bool all = true;
  for (const auto& [topic, partitions] : *committed) {
    if (group.is_subscribed_to(topic)) {
      all = false;
      continue;
    }
    const WallMs unused_since =
        group.is_empty() ? *last_change : unsubscribed_since(group.id(), topic, *last_change);
    for (const auto& [partition, offset] : partitions.all()) {
      const WallMs since = std::max(unused_since, offset.committed_ms);
      const bool expired = offset.expires_ms != -1 ? now >= offset.expires_ms
                                                   : ms_between(since, now) >= options_.retention_ms;
      // The age of a copied offset says nothing about the members that the group has in the source.
      if (expired && !expiry_paused_ && !offset.copied && !offsets_.is_pending(group.id(), topic, partition))
        records.push_back(offset_tombstone(group.id(), topic, partition));
      else
        all = false;
    }
  }
  return all && !offsets_.has_pending(group.id());
}

// Some groups at a time, so that the lane isn't held up.
Effects OffsetManager::expire(Moment now) {
  Effects out;
  out.atomic = false;
  out.replay = true;
  const auto& groups = groups_.all();
  auto at = groups.lower_bound(expired_up_to_);
  const int max_groups = internal_limit("groups per offset expiry", kGroupsPerExpiry);
  for (int looked_at = 0; at != groups.end() && looked_at < max_groups; ++at, ++looked_at) {
    const Group& group = *at->second;
    if (!group.expires()) continue;
    const size_t before = out.records.size();
    const bool removed = expire_group_offsets(group, now.expiry_ms(), out.records) && group.is_empty();
    if (const size_t expired = out.records.size() - before; expired > 0 || removed)
      out.events.push_back(offsets_expired(group.id(), expired, removed));
    if (removed)
      group.add_tombstones(out.records);
    else if (auto record = group.unchanged_since_record(now.wall_ms))
      out.records.push_back(std::move(*record));
  }
  const bool done = at == groups.end();
  if (done) previous_check_ = std::exchange(current_check_, {});
  expired_up_to_ = done ? std::string() : at->first;
  next_check_ = done ? now.now + options_.check_interval : now.now;
  return out;
}

}  // namespace moldau
