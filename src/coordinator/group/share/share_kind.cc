#include "coordinator/group/share/share_kind.h"

#include <fmt/format.h>

#include <utility>

#include "base/java_text.h"
#include "coordinator/group/assignor/simple_assignor.h"
#include "coordinator/group/share/share_assignment.h"

namespace moldau::share_group {
namespace {

constexpr std::string_view kConfigPrefix = "share";
constexpr size_t kMaxMemberIdLength = 36;
constexpr int32_t kRemovalRetryMs = 1000;

// Returns the cause of a rebalance, or nothing.
std::string update_subscription(Draft& draft, const HeartbeatRequest& request, const GroupClient& client) {
  const Member* member = draft.group().members.find(request.member_id);
  if (member && !request.rack_id && !request.subscribed_topic_names &&
      member->subscription->client_id == client.id && member->subscription->client_host == client.host)
    return {};
  Subscription next = member ? *member->subscription : Subscription();
  next.client_id = client.id;
  next.client_host = client.host;
  if (request.rack_id) next.rack_id = request.rack_id;
  if (request.subscribed_topic_names) next.topics = membership::topic_names(*request.subscribed_topic_names);
  std::string cause;
  if (!member || next.topics != member->subscription->topics)
    cause = member_action(request.member_id, client.id, client.host,
                          member ? "changed its subscription" : "joined");
  draft.set_subscription(request.member_id, next);
  return cause;
}

// A time in the future comes from another coordinator's clock, and must not delay the assignment.
bool may_assign(const ShareGroup& group, int32_t interval_ms, WallMs now) {
  return group.assigned_at == 0 || group.assigned_at > now ||
         ms_between(group.assigned_at, now) >= interval_ms;
}

}  // namespace

Status check_heartbeat(const HeartbeatRequest& request) {
  using membership::is_blank;
  if (is_blank(request.member_id) || java_length(request.member_id) > kMaxMemberIdLength)
    return invalid_request("MemberId must have 1 to 36 characters.");
  if (is_blank(request.group_id)) return invalid_request("GroupId can't be empty.");
  if (is_blank(request.rack_id)) return invalid_request("RackId can't be empty.");
  if (request.member_epoch < kLeaveEpoch) return invalid_request("MemberEpoch is invalid.");
  if (request.member_epoch == kJoinEpoch &&
      (!request.subscribed_topic_names || request.subscribed_topic_names->empty()))
    return invalid_request("SubscribedTopicNames must be set in first request.");
  return {};
}

void ShareKind::on_image(const std::shared_ptr<const ClusterImage>& image, const ClusterDelta& delta) {
  image_ = image;
  for (const auto& [id, change] : delta.topics) hashes_.forget(id);
  if (!delta.topics.empty()) ++topics_version_;
  states_.on_image(delta);
}

void ShareKind::loaded(Moment now, Effects& /*out*/) {
  for (const auto& [id, any] : groups_.all())
    if (const auto* group = dynamic_cast<const ShareGroup*>(any.get()))
      group->members.for_each(
          [&](const std::string& member, const Member&) { extend_session(group->id(), member, now.now); });
  states_.loaded(now.now);
}

// ---- heartbeats

Result<Outcome<HeartbeatResponse>> ShareKind::heartbeat(const HeartbeatRequest& request,
                                                        const GroupClient& client, Moment now) {
  TRY_ASSIGN(Draft draft, request.member_epoch == kJoinEpoch
                              ? Draft::of_existing_or_new(groups_, request.group_id)
                              : Draft::of_existing(groups_, request.group_id));
  const ShareGroup& group = draft.group();
  TRY(check_member(group, request));
  Outcome<HeartbeatResponse> out{{.member_id = request.member_id, .member_epoch = request.member_epoch}};
  if (request.member_epoch == kLeaveEpoch) {
    remove(draft, request.member_id, "left");
    out.effects = draft.take_effects();
    return out;
  }

  follow_topics(draft, update_subscription(draft, request, client));
  if (group.assignment_epoch < group.epoch &&
      may_assign(group, options_.assignment_interval_ms(*image_, kConfigPrefix, group.id()), now.wall_ms))
    update_targets(draft, *image_, now.wall_ms);
  const auto before = group.members.find(request.member_id)->current;
  if (draft.changed() || before->epoch != group.assignment_epoch)
    reconcile(draft, request.member_id, *image_);
  extend_session(group.id(), request.member_id, now.now);

  const auto& after = group.members.find(request.member_id)->current;
  out.response.member_epoch = after->epoch;
  out.response.heartbeat_interval_ms = options_.heartbeat_interval_ms(*image_, kConfigPrefix, group.id());
  // A member that sends all fields or its previous epoch may have missed a response.
  if (request.subscribed_topic_names || request.member_epoch != before->epoch ||
      (before != after && before->partitions != after->partitions))
    out.response.assignment = HeartbeatResponse::Assignment{
        membership::by_topic<HeartbeatResponse::TopicPartitions>(after->partitions)};
  out.effects = draft.take_effects();
  return out;
}

Status ShareKind::check_member(const ShareGroup& group, const HeartbeatRequest& request) const {
  const int32_t epoch = request.member_epoch;
  const Member* member = group.members.find(request.member_id);
  if (!member && epoch != kLeaveEpoch && std::cmp_greater_equal(group.size(), options_.max_size))
    return fail(
        ErrorCode::kGroupMaxSizeReached,
        fmt::format("The share group has reached group.share.max.size ({} members).", options_.max_size));
  if (epoch == kJoinEpoch) return {};
  if (!member) return fail(ErrorCode::kUnknownMemberId, "The group has no such member.");
  const CurrentAssignment& current = *member->current;
  if (epoch == kLeaveEpoch || epoch == current.epoch || epoch == current.previous_epoch) return {};
  return fail(ErrorCode::kFencedMemberEpoch,
              fmt::format("The member sent epoch {}, but its epoch is {}. It must join again.", epoch,
                          current.epoch));
}

// This takes time for each partition, so it runs only after the group or a topic has changed.
void ShareKind::follow_topics(Draft& draft, std::string cause) {
  const ShareGroup& group = draft.group();
  if (cause.empty() && group.checked_topics == topics_version_) return;
  const int64_t hash = hashes_.combined(group.subscribers, *image_);
  if (cause.empty() && hash != group.metadata_hash) cause = "its subscribed topics changed";
  if (cause.empty() && group.assignment_epoch >= group.epoch && !targets_are_complete(group, *image_))
    cause = "partitions were initialized";
  if (!cause.empty()) draft.increase_epoch(hash, cause);
  if (add_initializing(draft, *image_)) states_.schedule(group.id());
  if (!draft.changed()) groups_.find<ShareGroup>(group.id())->checked_topics = topics_version_;
}

// ---- sessions

void ShareKind::extend_session(const std::string& group, std::string_view member_id, Instant now) {
  sessions_.set({group, std::string(member_id)},
                now + from_ms(options_.session_timeout_ms(*image_, kConfigPrefix, group)));
}

// The session's deadline stays, because the append may fail.
void ShareKind::remove(Draft& draft, std::string_view member_id, std::string_view action) {
  const Subscription& member = *draft.group().members.find(member_id)->subscription;
  const std::string cause = member_action(member_id, member.client_id, member.client_host, action);
  draft.remove_member(member_id);
  draft.increase_epoch(hashes_.combined(draft.group().subscribers, *image_), cause);
}

Effects ShareKind::expire(Moment now) {
  const auto due = sessions_.take_due(now.now);
  const ShareGroup* group = due ? groups_.find<ShareGroup>(due->first) : nullptr;
  if (!group || !group->members.contains(due->second)) return {};
  sessions_.set(*due, now.now + from_ms(kRemovalRetryMs));
  Draft draft(*group);
  remove(draft, due->second,
         fmt::format("sent no heartbeat within its session timeout of {} ms",
                     options_.session_timeout_ms(*image_, kConfigPrefix, group->id())));
  return draft.take_effects();
}

// ---- describing

DescribeResponse::DescribedGroup ShareKind::describe(std::string_view group_id, Arena& arena) const {
  const Result<Draft> found = Draft::of_existing(groups_, group_id);
  if (!found) return {static_cast<int16_t>(found.error().code), arena.keep(found.error().message), group_id};
  const ShareGroup& group = found->group();
  DescribeResponse::DescribedGroup out{.group_id = group_id,
                                       .group_state = group.listing().state,
                                       .group_epoch = group.epoch,
                                       .assignment_epoch = group.assignment_epoch,
                                       .assignor_name = assignor::kSimpleName};
  group.members.for_each([&](const std::string& id, const Member& member) {
    const Subscription& subscription = *member.subscription;
    DescribeResponse::Member described{.member_id = arena.keep(id),
                                       .member_epoch = member.current->epoch,
                                       .client_id = arena.keep(subscription.client_id),
                                       .client_host = arena.keep(subscription.client_host)};
    if (subscription.rack_id) described.rack_id = arena.keep(*subscription.rack_id);
    for (const std::string& topic : subscription.topics)
      described.subscribed_topic_names.push_back(arena.keep(topic));
    for (auto& topic : membership::by_topic<DescribeResponse::TopicPartitions>(member.current->partitions)) {
      const TopicImage* known = image_->topic(topic.topic_id);
      if (!known) continue;
      topic.topic_name = arena.keep(known->name);
      described.assignment.topic_partitions.push_back(std::move(topic));
    }
    out.members.push_back(std::move(described));
  });
  return out;
}

}  // namespace moldau::share_group
