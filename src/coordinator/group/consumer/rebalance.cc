#include "coordinator/group/consumer/rebalance.h"

#include <map>
#include <tuple>
#include <utility>

#include "base/planted_bug.h"
#include "metadata/cluster_image.h"

namespace moldau::consumer {
namespace {

std::vector<assignor::Topic> existing_topics(const ConsumerGroup& group, const MemberMetadata& member,
                                             const ClusterImage& image) {
  std::vector<std::string_view> names(member.topics.begin(), member.topics.end());
  if (const ResolvedRegex* matches = group.resolved(member.regex)) {
    names.insert(names.end(), matches->topics.begin(), matches->topics.end());
    sort_unique(names);
  }
  std::vector<assignor::Topic> out;
  for (const std::string_view name : names)
    if (const TopicImage* topic = image.topic(name))
      out.push_back({topic->id, static_cast<int32_t>(topic->partitions.size())});
  return out;
}

// The result points into `group`.
assignor::Group assignor_input(const ConsumerGroup& group, const ClusterImage& image) {
  assignor::Group input;
  input.members.reserve(group.size());
  std::map<std::tuple<const TopicNames&, const std::string&>, size_t> subscriptions;
  group.members().for_each([&](const std::string& id, const Member& member) {
    const MemberMetadata& metadata = *member.metadata;
    const auto [at, is_new] =
        subscriptions.try_emplace(std::tie(metadata.topics, metadata.regex), input.subscriptions.size());
    if (is_new) input.subscriptions.push_back(existing_topics(group, metadata, image));
    const auto* previous = group.targets().find(id);
    input.members.push_back({id, metadata.instance_id, at->second, previous ? previous->get() : nullptr});
  });
  return input;
}

// Computes a member's next CurrentAssignment.
class Reconciliation {
 public:
  Reconciliation(const ConsumerGroup& group, const ClusterImage& image, std::string_view member_id,
                 const std::optional<Assignment>& owned)
      : group_(group),
        image_(image),
        member_(*group.member(member_id)),
        current_(*member_.current),
        target_(group.target(member_id)),
        owned_(owned) {}

  // Nullopt if the member stays as it is.
  Result<std::optional<CurrentAssignment>> next(bool subscription_changed) const {
    const bool stays =
        (current_.state == MemberState::kStable && current_.epoch == group_.assignment_epoch()) ||
        (current_.state == MemberState::kUnrevokedPartitions && reports_any(current_.revoking));
    if (stays) return subscription_changed ? without_unsubscribed_topics() : std::nullopt;
    if (current_.state == MemberState::kUnknown && (!owned_ || !owned_->empty()))
      return fail(ErrorCode::kFencedMemberEpoch,
                  "The member is in an unknown state. It must abandon all its partitions and rejoin.");
    return std::optional(towards_target());
  }

 private:
  bool reports_any(const OwnedPartitions& partitions) const {
    return !owned_ || std::ranges::any_of(partitions, [this](const OwnedPartition& partition) {
      return std::ranges::binary_search(*owned_, partition.id);
    });
  }

  // The target may be older than the member's subscription, or than the topic's deletion.
  bool is_subscribed(const TopicPartition& partition) const {
    const TopicImage* topic = image_.topic(partition.topic_id);
    return topic && group_.subscribes(*member_.metadata, topic->name);
  }

  CurrentAssignment towards_target() const {
    CurrentAssignment next{current_.epoch, current_.epoch, MemberState::kUnrevokedPartitions, {}, {}};
    for (const OwnedPartition& partition : current_.assigned) {
      const bool keeps = std::ranges::binary_search(target_, partition.id) && is_subscribed(partition.id);
      (keeps ? next.assigned : next.revoking).push_back(partition);
    }
    if (!next.revoking.empty() && reports_any(next.revoking)) return next;

    next.revoking.clear();
    next.epoch = group_.assignment_epoch();
    next.state = MemberState::kStable;
    for (const TopicPartition& partition : target_) {
      if (find_partition(current_.assigned, partition) || !is_subscribed(partition)) continue;
      if (group_.is_owned(partition) && !find_partition(current_.revoking, partition) &&
          !is_planted(PlantedBug::kAssignsBeforeRevocation))
        next.state = MemberState::kUnreleasedPartitions;
      else
        next.assigned.push_back({partition, next.epoch});
    }
    std::ranges::sort(next.assigned);
    return next;
  }

  // A member gives up these partitions at once, without waiting for the next target assignment.
  std::optional<CurrentAssignment> without_unsubscribed_topics() const {
    CurrentAssignment next{current_.epoch, current_.epoch, current_.state, {}, current_.revoking};
    OwnedPartitions revoking = current_.revoking;
    for (const OwnedPartition& partition : current_.assigned)
      (is_subscribed(partition.id) ? next.assigned : revoking).push_back(partition);
    if (next.assigned.size() == current_.assigned.size()) return std::nullopt;
    if (reports_any(revoking)) {
      std::ranges::sort(revoking);
      next.state = MemberState::kUnrevokedPartitions;
      next.revoking = std::move(revoking);
    }
    return next;
  }

  const ConsumerGroup& group_;
  const ClusterImage& image_;
  const Member& member_;
  const CurrentAssignment& current_;
  const Assignment& target_;
  const std::optional<Assignment>& owned_;
};

}  // namespace

void refresh_metadata(GroupDraft& draft, ClusterView& cluster) {
  if (cluster.has_new_metadata(draft.group()))
    draft.increase_epoch(cluster.metadata_hash(draft.group()),
                         {"the metadata of a subscribed topic changed"});
}

void remove_members(GroupDraft& draft, ClusterView& cluster, std::span<const std::string> member_ids,
                    std::string action) {
  RebalanceCause cause{std::move(action), member_ids.front(),
                       draft.group().member(member_ids.front())->metadata};
  for (const std::string& id : member_ids) draft.remove_member(id);
  draft.increase_epoch(cluster.metadata_hash(draft.group()), std::move(cause));
  // The next member need not wait for the assignment interval.
  if (draft.group().size() == 0) draft.set_assignment_epoch(draft.group().epoch(), 0);
}

void update_target(GroupDraft& draft, const ClusterView& cluster, WallMs now) {
  if (draft.group().assignment_epoch() >= draft.group().epoch()) return;
  const ConsumerGroup group = draft.group();
  // The age is negative if the previous coordinator's clock was ahead.
  const int64_t age_ms = ms_between(group.assigned_at(), now);
  const bool has_assignment = group.assigned_at() != 0 && !group.targets().empty();
  if (has_assignment && age_ms >= 0 && age_ms < cluster.assignment_interval_ms(group.id())) return;
  const assignor::Group input = assignor_input(group, cluster.image());
  std::vector<Assignment> targets = cluster.assignor_of(group).assign(input);
  for (size_t i = 0; i < targets.size(); ++i) {
    const assignor::Member& member = input.members[i];
    if (!member.previous || *member.previous != targets[i])
      draft.set_target(member.id, std::move(targets[i]));
  }
  draft.set_assignment_epoch(group.epoch(), std::max<WallMs>(now, 0));
}

Status reconcile(GroupDraft& draft, const ClusterView& cluster, std::string_view member_id,
                 const std::optional<Assignment>& owned, bool subscription_changed) {
  TRY_ASSIGN(auto next,
             Reconciliation(draft.group(), cluster.image(), member_id, owned).next(subscription_changed));
  if (next && *next != *draft.group().member(member_id)->current)
    draft.set_current(member_id, std::move(*next));
  return {};
}

}  // namespace moldau::consumer
