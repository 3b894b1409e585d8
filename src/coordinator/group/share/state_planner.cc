#include "coordinator/group/share/state_planner.h"

#include <limits>
#include <set>
#include <utility>

#include "base/assert.h"
#include "base/share/share_state.h"
#include "metadata/deleted_topics.h"
#include "metadata/features.h"

namespace moldau::share_group {
namespace {

using enum StateChange::Kind;

constexpr int32_t kFirstRetryMs = 250;
constexpr int32_t kHoldMs = 30000;  // twice as long as a state client retries
constexpr int32_t kHoldCheckMs = 1000;
constexpr std::string_view kNoSuchPartition = "The topic or partition does not exist.";
std::string_view why_not_changed(ErrorCode error) {
  return error == ErrorCode::kNonEmptyGroup ? "The group is not empty."
                                            : "The share coordinator did not confirm the change. Try again.";
}

Result<Draft> without_members(Result<Draft> draft) {
  if (draft && !draft->group().is_empty()) return fail(ErrorCode::kNonEmptyGroup, "The group is not empty.");
  return draft;
}

template <class Entry>
void set_error(Entry& entry, ErrorCode error, std::string_view message) {
  entry.error_code = static_cast<int16_t>(error);
  entry.error_message = message;
}

bool lists_topic(const StatePartitions& state, const Uuid& topic) {
  return has_topic(state.initialized, topic) || has_topic(state.initializing, topic) ||
         std::ranges::binary_search(state.deleting, topic);
}

void remember_deleted_topics(ShareGroup& group, const std::vector<Uuid>& deleted, const ClusterDelta& delta) {
  for (const Uuid& id : deleted)
    if (has_topic(group.state->initialized, id))
      if (const TopicImage* topic = delta.before->topic(id)) group.deleted_topics.set(topic->name, true);
  const auto names = group.deleted_topics;
  names.for_each([&](const std::string& name, bool /*unused*/) {
    if (!group.is_subscribed_to(name)) group.deleted_topics.erase(name);
  });
}

// A group that has been reading a topic must not skip the first records of an added (KAFKA-20742) or re-created partition.
Offset first_start_offset(const ShareGroup& group, const TopicImage& topic) {
  const bool was_read =
      has_topic(group.state->initialized, topic.id) || group.deleted_topics.contains(topic.name);
  return was_read ? Offset(0) : kUninitializedStartOffset;
}

// A partition that is named twice gets the last offset.
std::map<TopicPartition, Offset> valid_offsets(const protocol::AlterShareGroupOffsetsRequest& request,
                                               const ClusterImage& image,
                                               protocol::AlterShareGroupOffsetsResponse& response) {
  std::map<TopicPartition, Offset> out;
  for (const auto& topic : request.topics) {
    auto& results = response.responses.emplace_back();
    results.topic_name = topic.topic_name;
    if (const TopicImage* known = image.topic(topic.topic_name)) results.topic_id = known->id;
    for (const auto& partition : topic.partitions) {
      auto& result = results.partitions.emplace_back();
      result.partition_index = partition.partition_index;
      const TopicPartition id{results.topic_id, PartitionId(partition.partition_index)};
      if (!image.partition(id))
        set_error(result, ErrorCode::kUnknownTopicOrPartition, kNoSuchPartition);
      else if (partition.start_offset < kUninitializedStartOffset.value)
        set_error(result, ErrorCode::kInvalidRequest, "The start offset must be -1 or greater.");
      else
        out.insert_or_assign(id, Offset(partition.start_offset));
    }
  }
  return out;
}

// The other partitions of a topic that is new to the group would later count as added, and start at offset 0.
void add_other_partitions(std::map<TopicPartition, Offset>& offsets, const ShareGroup& group,
                          const ClusterImage& image) {
  std::set<Uuid> topics;
  for (const auto& [id, offset] : offsets)
    if (!has_topic(group.state->initialized, id.topic_id)) topics.insert(id.topic_id);
  for (const Uuid& id : topics) {
    const TopicImage& topic = *image.topic(id);
    topic.partitions.for_each([&](PartitionId index, const auto& /*partition*/) {
      offsets.try_emplace({id, index}, first_start_offset(group, topic));
    });
  }
}

}  // namespace

ErrorCode ChangeResult::error_of(const Uuid& topic) const {
  const auto at = failed.lower_bound({topic, PartitionId(0)});
  return at != failed.end() && at->first.topic_id == topic ? at->second : ErrorCode::kNone;
}

void ChangeResult::add_errors(protocol::AlterShareGroupOffsetsResponse& response) const {
  for (auto& topic : response.responses)
    for (auto& partition : topic.partitions)
      if (const auto at = failed.find({topic.topic_id, PartitionId(partition.partition_index)});
          at != failed.end())
        set_error(partition, at->second, why_not_changed(at->second));
}

void ChangeResult::add_errors(protocol::DeleteShareGroupOffsetsResponse& response) const {
  for (auto& topic : response.responses)
    if (const ErrorCode error = error_of(topic.topic_id); error != ErrorCode::kNone)
      set_error(topic, error, why_not_changed(error));
}

// ---- work in the background

void StatePlanner::loaded(Instant now) {
  for (const auto& [id, any] : groups_.all()) {
    auto* group = dynamic_cast<ShareGroup*>(any.get());
    if (!group) continue;
    // The former coordinator may still be sending requests.
    group->used_state_epoch = group->epoch;
    if (!group->state->deleting.empty()) hold(id, now);
    if (!group->state->empty()) schedule(id);
  }
}

void StatePlanner::on_image(const ClusterDelta& delta) {
  std::vector<Uuid> deleted;
  delta.each_topic(TopicChange::Kind::kDeleted,
                   [&](const Uuid& id, const auto& /*change*/) { deleted.push_back(id); });
  const bool concerns_all = !delta.features.empty() || changes_deletion_notes(delta);
  if (deleted.empty() && !concerns_all) return;
  for (const auto& [id, any] : groups_.all()) {
    auto* group = dynamic_cast<ShareGroup*>(any.get());
    const auto is_listed = [&](const Uuid& topic) { return lists_topic(*group->state, topic); };
    if (!group || (!concerns_all && std::ranges::none_of(deleted, is_listed))) continue;
    remember_deleted_topics(*group, deleted, delta);
    schedule(id);
  }
}

PlannedChange StatePlanner::resume(const std::string& group, Instant now) {
  Result<Draft> draft = Draft::of_existing(groups_, group);
  if (!draft || image_->feature_level(kShareFeature) < 1) return {};
  draft->set_state(*draft->group().state, *image_);
  const StatePartitions state = *draft->group().state;
  PlannedChange out;
  if (!state.deleting.empty()) {
    out = plan_deletion(*draft, state.deleting);
  } else if (is_held(group, now)) {
    if (!state.is_settled()) due_.set(group, now + from_ms(kHoldCheckMs));
    out.effects = draft->take_effects();
  } else {
    StateChange change{.partitions = state.initializing};
    for (const TopicPartition& id : change.partitions)
      change.start_offsets.push_back(first_start_offset(draft->group(), *image_->topic(id.topic_id)));
    out = plan_initialization(*draft, std::move(change));
  }
  out.effects.then = [this, group](ErrorCode stored, Moment at) {
    if (stored != ErrorCode::kNone) retry_later(group, at.now);
    return Effects();
  };
  return out;
}

void StatePlanner::retry_later(const std::string& group, Instant now) {
  int32_t& pause_ms = groups_.find<ShareGroup>(group)->retry_ms;
  pause_ms = static_cast<int32_t>(
      std::min<int64_t>(std::max<int64_t>(2 * int64_t{pause_ms}, kFirstRetryMs), max_retry_ms_));
  due_.set(group, now + from_ms(pause_ms));
}

void StatePlanner::hold(const std::string& group, Instant now) {
  holds_.set(group, now + from_ms(kHoldMs));
}

bool StatePlanner::is_held(const std::string& group, Instant now) {
  while (holds_.take_due(now)) continue;
  return holds_.contains(group);
}

// ---- requests

Result<PlannedChange> StatePlanner::begin(const protocol::AlterShareGroupOffsetsRequest& request,
                                          protocol::AlterShareGroupOffsetsResponse& response, Instant now) {
  TRY_ASSIGN(Draft draft, without_members(Draft::of_existing_or_new(groups_, request.group_id)));
  StatePartitions state = *draft.group().state;
  if (!state.deleting.empty() || is_held(draft.group().id(), now))
    return fail(ErrorCode::kCoordinatorLoadInProgress,
                "An interrupted deletion of the group's offsets is still in progress.");
  StateChange change{.kind = kReset};
  auto offsets = valid_offsets(request, *image_, response);
  for (const auto& [id, offset] : offsets) change.named.push_back(id);
  add_other_partitions(offsets, draft.group(), *image_);
  for (const auto& [id, offset] : offsets) {
    change.partitions.push_back(id);
    change.start_offsets.push_back(offset);
    if (!std::ranges::binary_search(state.initialized, id)) state.initializing.push_back(id);
  }
  if (change.partitions.empty()) return PlannedChange();
  draft.set_state(std::move(state), *image_);
  return plan_initialization(draft, std::move(change));
}

Result<PlannedChange> StatePlanner::begin(const protocol::DeleteShareGroupOffsetsRequest& request,
                                          protocol::DeleteShareGroupOffsetsResponse& response,
                                          Instant /*now*/) {
  TRY_ASSIGN(Draft draft, without_members(Draft::of_existing(groups_, request.group_id)));
  if (!draft.group().has_state_record) return PlannedChange();  // Kafka lists no topic then
  std::vector<Uuid> topics;
  for (const auto& topic : request.topics) {
    auto& result = response.responses.emplace_back();
    result.topic_name = topic.topic_name;
    const TopicImage* known = image_->topic(topic.topic_name);
    if (known && lists_topic(*draft.group().state, known->id))
      result.topic_id = topics.emplace_back(known->id);
    else
      set_error(result, ErrorCode::kUnknownTopicOrPartition,
                known ? "The group has no offsets of the topic." : kNoSuchPartition);
  }
  return plan_deletion(draft, std::move(topics));
}

Result<PlannedChange> StatePlanner::begin_group_deletion(std::string_view group) {
  TRY_ASSIGN(Draft draft, without_members(Draft::of_existing(groups_, group)));
  const StatePartitions& state = *draft.group().state;
  std::vector<Uuid> topics = state.deleting;
  for (const Assignment* partitions : {&state.initializing, &state.initialized})
    for (const TopicPartition& id : *partitions) topics.push_back(id.topic_id);
  return plan_deletion(draft, std::move(topics));
}

// ---- the steps

PlannedChange StatePlanner::plan_initialization(Draft& draft, StateChange change) const {
  const ShareGroup& group = draft.group();
  if (!change.partitions.empty() && group.epoch <= group.used_state_epoch)  // SG3
    draft.set_epoch(std::min(group.used_state_epoch, std::numeric_limits<int32_t>::max() - 1) + 1,
                    group.metadata_hash);
  for (const TopicPartition& id : change.partitions) {
    const bool initialized = std::ranges::binary_search(group.state->initialized, id);
    ASSERT(initialized || std::ranges::binary_search(group.state->initializing, id), "SG1");
    ASSERT(!initialized || change.kind == kReset, "SG2");
  }
  change.state_epoch = group.epoch;
  return {draft.take_effects(), std::move(change)};
}

PlannedChange StatePlanner::plan_deletion(Draft& draft, std::vector<Uuid> topics) const {
  membership::sort_unique(topics);
  StatePartitions state = *draft.group().state;
  for (Assignment* partitions : {&state.initializing, &state.initialized})
    std::erase_if(*partitions,
                  [&](const auto& id) { return std::ranges::binary_search(topics, id.topic_id); });
  state.deleting.insert(state.deleting.end(), topics.begin(), topics.end());
  draft.set_state(std::move(state), *image_);
  StateChange change{.kind = kDelete};
  for (const Uuid& id : topics)
    if (const TopicImage* topic = image_->topic(id))
      topic->partitions.for_each([&](PartitionId index, const auto& /*partition*/) {
        change.partitions.push_back({id, index});
      });
  return {draft.take_effects(), std::move(change)};
}

bool StatePlanner::is_too_late(const std::string& group, const StateChange& change) const {
  const auto* stored = groups_.find<ShareGroup>(group);
  return change.kind == kReset && stored && !stored->is_empty();
}

Effects StatePlanner::exceed_epoch(const std::string& group, StateChange& change, int32_t found) {
  ASSERT(found >= change.state_epoch && found < std::numeric_limits<int32_t>::max(), "SG3");
  change.state_epoch = found + 1;
  Result<Draft> draft = Draft::of_existing(groups_, group);
  if (!draft || draft->group().epoch > found) return {};
  draft->set_epoch(change.state_epoch, draft->group().metadata_hash);
  return draft->take_effects();
}

Effects StatePlanner::finish(const std::string& group, const StateChange& change, const ChangeResult& result,
                             Instant now) {
  auto* stored = groups_.find<ShareGroup>(group);
  if (!stored) return {};  // its topics were deleted, and then the group
  stored->used_state_epoch = std::max(stored->used_state_epoch, change.state_epoch);
  StatePartitions state = *stored->state;
  if (change.kind == kDelete) {
    std::erase_if(state.deleting, [&](const Uuid& topic) {
      return has_topic(change.partitions, topic) && result.error_of(topic) == ErrorCode::kNone;
    });
    const auto is_uncertain = [](const auto& entry) {
      return entry.second == ErrorCode::kCoordinatorNotAvailable;
    };
    if (std::ranges::any_of(result.failed, is_uncertain)) hold(group, now);
  } else {
    // A topic's first partitions succeed together. Otherwise the retry would take the others for new partitions.
    const auto is_done = [&](const TopicPartition& id) {
      if (!std::ranges::binary_search(change.partitions, id)) return false;
      return change.kind == kReset ? !result.failed.contains(id)
                                   : result.error_of(id.topic_id) == ErrorCode::kNone;
    };
    std::ranges::copy_if(state.initializing, std::back_inserter(state.initialized), is_done);
    std::erase_if(state.initializing, is_done);
  }
  for (const TopicPartition& id : change.partitions)
    if (const TopicImage* topic = image_->topic(id.topic_id);
        topic && result.error_of(topic->id) == ErrorCode::kNone)
      stored->deleted_topics.erase(topic->name);
  Draft draft(*stored);
  draft.set_state(std::move(state), *image_);
  Effects out = draft.take_effects();
  out.then = [this, stored, complete = result.failed.empty()](ErrorCode error, Moment at) {
    if (complete && error == ErrorCode::kNone) {
      stored->retry_ms = 0;
      if (!stored->state->is_settled()) schedule(stored->id());
    } else {
      retry_later(stored->id(), at.now);
    }
    return Effects();
  };
  return out;
}

}  // namespace moldau::share_group
