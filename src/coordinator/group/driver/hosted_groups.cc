#include "coordinator/group/driver/hosted_groups.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/java_text.h"
#include "coordinator/group/offsets/kept_offsets.h"
#include "coordinator/group/offsets/offset_rewind.h"
#include "metadata/backup/cleanup_pause.h"
#include "metadata/deleted_topics.h"
#include "metadata/lost_ends.h"

namespace moldau {
namespace {

// The logger limits each call site separately. At DEBUG no line is dropped.
void log_event(io::Logger& logger, const GroupEvent& event) {
  constexpr std::string_view kComponent = "coordinator";
  if (logger.enabled(io::Level::kDebug, kComponent)) return logger.info(kComponent, event.text);
  using enum GroupEvent::Kind;
  switch (event.kind) {  // NOLINTBEGIN(bugprone-branch-clone): the call sites differ
    case kRebalanceStarted: return logger.limited(io::Level::kInfo, kComponent, event.text);
    case kRebalanceCompleted: return logger.limited(io::Level::kInfo, kComponent, event.text);
    case kMembersRemoved: return logger.limited(io::Level::kInfo, kComponent, event.text);
    case kDeleted: return logger.limited(io::Level::kInfo, kComponent, event.text);
    case kExpired: return logger.limited(io::Level::kInfo, kComponent, event.text);
  }  // NOLINTEND(bugprone-branch-clone)
}

template <class Replies>
void respond_to_parked(ShardOperation& operation, absl::btree_map<CallId, HostedGroups::Callback>& parked,
                       Replies& replies) {
  for (auto& reply : replies) {
    auto call = parked.extract(reply.call);
    ASSERT(!call.empty(), "GS3: one reply for each call");
    operation.respond<ports::KeptAny>(std::move(call.mapped()), kept_response(std::move(reply.response)));
  }
}

}  // namespace

Status HostedGroups::perform(ShardOperation& operation, Effects effects) {
  std::optional<ErrorCode> first;
  for (;;) {
    const ErrorCode stored = operation.append(effects);
    if (!first) first = stored;
    // A change of membership takes effect even if its record is not stored. A change that is replayed does not.
    for (GroupEvent& event : effects.events)
      note_event(event, stored == ErrorCode::kNone || !effects.replay, operation.now().wall_ms);
    for (const JoinReply& join : effects.joins)
      if (auto joiner = joiners_.extract(join.call); joiner && join.response.error_code == 0)
        users_.note(joiner.mapped().group, join.response.member_id, joiner.mapped().principal,
                    operation.now().now);
    respond_to_parked(operation, joins_, effects.joins);
    respond_to_parked(operation, syncs_, effects.syncs);
    if (!effects.then) break;
    effects = effects.then(stored, operation.now());
    if (stored != ErrorCode::kNone && effects.replay)
      first.reset();  // other records replace the refused ones
  }
  if (*first != ErrorCode::kNone) return fail(storing_error(*first));
  return {};
}

void HostedGroups::note_event(GroupEvent& event, bool took_effect, WallMs now) {
  if (took_effect) log_event(logger_, event);
  if (!event.group) return;
  // A write that is not atomic may have removed the group before it failed.
  if (!shard_.groups().find(*event.group)) return rebalances_.forget(*event.group);
  if (took_effect && event.rebalance)
    rebalances_.add(*event.group, {now, event.rebalance->epoch, std::move(event.rebalance->cause)});
}

protocol::DescribeGroupsResponse::DescribedGroup HostedGroups::describe_rebalances(std::string_view group,
                                                                                   Arena& arena) const {
  protocol::DescribeGroupsResponse::DescribedGroup out;
  out.group_id = group;
  if (!shard_.groups().find(group)) out.error_code = static_cast<int16_t>(ErrorCode::kGroupIdNotFound);
  for (const RebalanceHistory::Entry& entry : rebalances_.of(group))
    out.rebalances.push_back({entry.at_ms, entry.epoch, arena.keep(entry.reason)});
  return out;
}

protocol::DescribeGroupsResponse::DescribedGroup HostedGroups::describe_users(std::string_view group,
                                                                              Arena& arena) const {
  protocol::DescribeGroupsResponse::DescribedGroup out;
  out.group_id = group;
  if (!shard_.groups().find(group))
    out.error_code = static_cast<int16_t>(ErrorCode::kGroupIdNotFound);
  else if (const MemberUsers::Members* members = users_.of(group))
    for (const auto& [id, member] : *members)
      out.users.push_back({arena.keep(id), arena.keep(member.principal)});
  return out;
}

GroupSamples HostedGroups::sample(std::string_view from, size_t max_items) const {
  GroupSamples samples = sample_groups(shard_, from, max_items);
  // After __consumer_offsets has grown, a group's former partition still has an outdated copy.
  std::erase_if(samples.groups, [this](const GroupSample& group) {
    return coordinator_partition(group.id, identity_.partitions) != identity_.partition.value;
  });
  return samples;
}

void HostedGroups::on_loaded(ShardOperation& operation, const ImageChange& change) {
  image_ = change.image;
  shard_.on_image(change.image, *change.delta);
  shard_.set_expiry_paused(pauses_cleanup(*change.image));
  if (const size_t groups = shard_.groups().all().size(); groups > 0)
    logger_.info("coordinator", fmt::format("loaded {} groups and {} offsets from {}", groups,
                                            shard_.offsets().size(), identity_.name));
  (void)perform(operation, shard_.loaded(operation.now()));
  note_deleted_topics(*change.delta);
  move_offsets(operation, nullptr);
  // Topics may have been deleted while the partition had no coordinator. The image has seen every topic in the log, because an
  // earlier coordinator stopped before the change of leadership that this image has.
  remove_unknown_topics(operation, *change.image);
  rewind_offsets(operation, *change.image);
}

// Offsets are served by name, so a new topic with that name ends the pause for them.
void HostedGroups::remove_unknown_topics(ShardOperation& operation, const ClusterImage& image) {
  const bool paused = pauses_cleanup(image);
  remove_offsets(operation, [&](std::string_view name, const Uuid& id) {
    if (holds_kept_offsets(name) || find_kept_topic(image, id)) return false;
    const TopicImage* named = image.topic(name);
    return named ? !id.is_zero() && named->id != id : !paused;
  });
}

void HostedGroups::on_image(ShardOperation& operation, const ImageChange& change) {
  image_ = change.image;
  shard_.on_image(change.image, *change.delta);
  if (changes_deletion_notes(*change.delta)) move_offsets(operation, change.delta.get());
  const bool paused = pauses_cleanup(*change.image);
  shard_.set_expiry_paused(paused);
  const auto is_creation = [](const auto& topic) { return topic.second.kind == TopicChange::Kind::kCreated; };
  if (pauses_cleanup(*change.delta->before) &&
      (!paused || std::ranges::any_of(change.delta->topics, is_creation)))
    remove_unknown_topics(operation, *change.image);
  if (change.delta->configs.contains({kLostEndsResource.type, std::string(kLostEndsResource.name)}))
    rewind_offsets(operation, *change.image);
  // A restore brings a topic back with its id.
  std::erase_if(deleted_topics_, [&](const Uuid& id) { return change.image->topic(id) != nullptr; });
  if (!note_deleted_topics(*change.delta)) return;
  // The id decides where there is one: a previous coordinator may have stored offsets of a new topic with the same name.
  remove_offsets(operation, [&](std::string_view name, const Uuid& id) {
    const TopicImage* named = id.is_zero() ? change.delta->before->topic(name) : nullptr;
    return std::ranges::binary_search(deleted_topics_, named ? named->id : id);
  });
}

// False if the change deleted no topic for good.
bool HostedGroups::note_deleted_topics(const ClusterDelta& delta) {
  std::vector<Uuid> deleted;
  delta.each_topic(TopicChange::Kind::kDeleted, [&](const Uuid& id, const TopicChange& /*change*/) {
    if (!find_kept_topic(*image_, id)) deleted.push_back(id);
  });
  if (deleted.empty()) return false;
  deleted_topics_ = std::move(deleted);
  return true;
}

void HostedGroups::note_commit(const protocol::OffsetCommitRequest& request) {
  if (!image_ || !image_->configs(kDeletedTopicsResource.type, kDeletedTopicsResource.name)) return;
  for (const auto& topic : request.topics) is_move_due_ |= !image_->topic(topic.topic_id);
}

// A running consumer has its own position, which may be that in another topic with the name. So it must fetch the group's again.
void HostedGroups::move_offsets(ShardOperation& operation, const ClusterDelta* delta) {
  const auto plan = [&] {
    return move_kept_offsets(shard_.offsets(), *image_, delta ? delta->before.get() : nullptr);
  };
  KeptOffsetsPlan planned = plan();
  is_move_due_ = false;
  awaits_transactions_ = planned.awaits_transactions;
  if (!planned.effects.records.empty()) correct_offsets(operation, [&] { return plan().effects; });
  if (delta)
    delta->each_topic(TopicChange::Kind::kCreated, [&](const Uuid& id, const TopicChange& change) {
      if (!find_kept_topic(*delta->before, id)) return;
      for (const auto& [name, group] : shard_.groups().all()) planned.restored.emplace(name, change.name);
    });
  for (const auto& [group, topic] : planned.restored) remove_members(operation, group, topic);
}

void HostedGroups::remove_members(ShardOperation& operation, const std::string& group,
                                  std::string_view topic) {
  const Group* found = shard_.groups().find(group);
  if (!found || !found->is_subscribed_to(topic)) return;
  const std::string reason = fmt::format("topic {} was undeleted", topic);
  for (size_t steps = found->size(); steps > 0 && found && !found->is_empty(); --steps) {
    (void)perform(operation, shard_.remove_members(group, reason, operation.now()));
    found = shard_.groups().find(group);
  }
}

void HostedGroups::remove_offsets(ShardOperation& operation, const IsTopicDeleted& is_deleted) {
  correct_offsets(operation, [&] { return shard_.offset_manager().forget_topics(is_deleted); });
}

void HostedGroups::rewind_offsets(ShardOperation& operation, const ClusterImage& image) {
  const auto plan = [&] { return rewind_to_lost_ends(shard_.offsets(), image); };
  const size_t count = plan().records.size();
  if (count == 0) return;
  logger_.warn("coordinator",
               fmt::format("moving {} of the committed offsets in {} back to the ends of their "
                           "partitions, which have lost records",
                           count, identity_.name));
  correct_offsets(operation, plan);
}

// The records may be refused, for example below min.insync.replicas. The wrong offsets must not be served even then, so they are
// corrected in memory. The next load finds them again and writes the records.
void HostedGroups::correct_offsets(ShardOperation& operation, const std::function<Effects()>& plan) {
  if (perform(operation, plan())) return;
  for (const CoordinatorRecord& record : plan().records) {
    const auto value = record.value ? std::optional(as_bytes(*record.value)) : std::nullopt;
    const Status replayed = shard_.replay(as_bytes(record.key), value, Offset(-1));
    ASSERT(replayed, "a shard can replay the records that it planned");
  }
}

std::optional<Instant> HostedGroups::next_deadline() const {
  if (is_move_due_) return Instant();
  const std::optional<Instant> groups = shard_.next_deadline(), changes = share_changes_.next_deadline();
  return !groups || (changes && *changes < *groups) ? changes : groups;
}

void HostedGroups::on_deadline(ShardOperation& operation) {
  if (is_move_due_) return move_offsets(operation, nullptr);
  if (share_changes_.resume_due(operation)) return;
  (void)perform(operation, shard_.expire(operation.now()));
}

void HostedGroups::on_unloaded() {
  share_changes_.on_unloaded();
  joiners_.clear();
  for (auto& [call, callback] : std::exchange(joins_, {})) callback(fail(ErrorCode::kNotCoordinator));
  for (auto& [call, callback] : std::exchange(syncs_, {})) callback(fail(ErrorCode::kNotCoordinator));
}

}  // namespace moldau
