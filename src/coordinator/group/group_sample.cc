#include "coordinator/group/group_sample.h"

#include "coordinator/group/group_shard.h"
#include "coordinator/group/share/share_group.h"
#include "coordinator/group/streams/streams_group.h"

#include "coordinator/group/offsets/kept_offsets.h"

namespace moldau {
namespace {

GroupSample::Streams sample_tasks(const streams::StreamsGroup& group) {
  GroupSample::Streams out{group.listing().state};
  group.members().for_each([&](const std::string& /*id*/, const streams::Member& member) {
    for (const auto& [task, copy] : member.current->assigned)
      ++(copy.role == streams::Role::kActive ? out.active_tasks : out.standby_tasks);
  });
  return out;
}

// Returns the number of items that it has read.
size_t sample_topics(const Group& source, const OffsetStore::Topics* topics, GroupSample& group) {
  const bool has_had_members = !source.listing().protocol_type.empty();
  const std::vector<std::string> subscribed = source.list_subscriptions();
  for (const std::string& name : subscribed)
    if (!topics || !topics->contains(name)) group.topics.push_back({.name = name, .is_read_whole = true});
  size_t items = group.topics.size();
  if (!topics) return items;
  for (const auto& [name, partitions] : *topics) {
    if (holds_kept_offsets(name)) continue;
    GroupSample::Topic& topic = group.topics.emplace_back();
    topic.name = name;
    // A group without a protocol type never had members. Its clients choose their partitions themselves.
    topic.is_read_whole = subscribed.empty() ? has_had_members : source.is_subscribed_to(name);
    topic.offsets.reserve(partitions.size());
    for (const auto& [partition, committed] : partitions.all()) {
      if (!committed.topic_id.is_zero()) topic.id = committed.topic_id;
      // Clients treat a negative offset as no offset.
      if (committed.offset >= 0) topic.offsets.push_back({PartitionId(partition), Offset(committed.offset)});
    }
    items += partitions.size();
  }
  return items;
}

}  // namespace

GroupSamples sample_groups(const GroupShard& shard, std::string_view from, size_t max_items) {
  GroupSamples out;
  size_t items = 0;
  const auto& groups = shard.groups().all();
  auto at = groups.lower_bound(from);
  for (; at != groups.end() && items < max_items; ++at, ++items) {
    GroupSample& group = out.groups.emplace_back();
    group.id = at->first;
    const Group::Listing listing = at->second->listing();
    group.type = listing.type, group.state = listing.state;
    group.members = static_cast<int64_t>(at->second->size());
    if (const auto* with_tasks = dynamic_cast<const streams::StreamsGroup*>(at->second.get())) {
      group.streams = sample_tasks(*with_tasks);
      items += static_cast<size_t>(group.streams->active_tasks + group.streams->standby_tasks);
    }
    if (const auto* share = dynamic_cast<const share_group::ShareGroup*>(at->second.get()))
      group.share = share->state;
    if (!group.share) items += sample_topics(*at->second, shard.offsets().of_group(at->first), group);
  }
  if (at != groups.end()) out.next = at->first;
  return out;
}

}  // namespace moldau
