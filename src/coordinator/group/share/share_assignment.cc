#include "coordinator/group/share/share_assignment.h"

#include <utility>

#include "coordinator/group/assignor/simple_assignor.h"

namespace moldau::share_group {
namespace {

// SG2
Assignment assignable(const ShareGroup& group, const ClusterImage& image) {
  Assignment out = group.state->initialized;
  std::erase_if(out, [&](const TopicPartition& id) {
    return !image.partition(id) || !group.is_subscribed_to(image.topic(id.topic_id)->name);
  });
  return out;
}

}  // namespace

bool add_initializing(Draft& draft, const ClusterImage& image) {
  const StatePartitions& known = *draft.group().state;
  Assignment added;
  draft.group().subscribers.for_each([&](const std::string& name, int32_t /*count*/) {
    const TopicImage* topic = image.topic(name);
    if (!topic || std::ranges::binary_search(known.deleting, topic->id)) return;
    topic->partitions.for_each([&](PartitionId index, const auto& /*partition*/) {
      const TopicPartition id{topic->id, index};
      if (!std::ranges::binary_search(known.initialized, id) &&
          !std::ranges::binary_search(known.initializing, id))
        added.push_back(id);
    });
  });
  if (added.empty()) return false;
  added.insert(added.end(), known.initializing.begin(), known.initializing.end());
  draft.set_state({std::move(added), known.initialized, known.deleting}, image);
  return true;
}

bool targets_are_complete(const ShareGroup& group, const ClusterImage& image) {
  Assignment assigned;
  group.members.for_each([&](const std::string& id, const Member& /*member*/) {
    if (const auto* target = group.targets.find(id))
      assigned.insert(assigned.end(), (*target)->begin(), (*target)->end());
  });
  membership::sort_unique(assigned);
  return assigned == assignable(group, image);
}

void update_targets(Draft& draft, const ClusterImage& image, WallMs now) {
  const ShareGroup& group = draft.group();
  std::vector<std::string_view> ids;
  std::vector<assignor::SharingMember> members;
  group.members.for_each([&](const std::string& id, const Member& member) {
    ids.emplace_back(id);
    assignor::SharingMember& input = members.emplace_back();
    for (const std::string& name : member.subscription->topics)
      if (const TopicImage* topic = image.topic(name)) input.topics.push_back(topic->id);
    if (const auto* target = group.targets.find(id)) input.previous = target->get();
  });
  const std::vector<Assignment> targets = assignor::assign_simple(members, assignable(group, image));
  for (size_t i = 0; i < ids.size(); ++i) draft.set_target(ids[i], targets[i]);
  draft.set_assignment_epoch(group.epoch, now);
  draft.add_event(rebalance_completed(group, group.epoch, assignor::kSimpleName));
}

void reconcile(Draft& draft, std::string_view member_id, const ClusterImage& image) {
  const ShareGroup& group = draft.group();
  const Member& member = *group.members.find(member_id);
  CurrentAssignment next{group.assignment_epoch, member.current->previous_epoch, {}};
  if (next.epoch != member.current->epoch) next.previous_epoch = member.current->epoch;
  if (const auto* target = group.targets.find(member_id)) next.partitions = **target;
  std::erase_if(next.partitions, [&](const TopicPartition& id) {
    const TopicImage* topic = image.topic(id.topic_id);
    return !topic || !std::ranges::binary_search(member.subscription->topics, topic->name);
  });
  draft.set_current(member_id, next);
}

}  // namespace moldau::share_group
