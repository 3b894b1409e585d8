#include "coordinator/group/group_sample.h"

#include "coordinator/group/group_shard.h"
#include "coordinator/group/share/share_group.h"

namespace moldau {

GroupSamples sample_groups(const GroupShard& shard, std::string_view from, size_t max_items) {
  GroupSamples out;
  size_t items = 0;
  const auto& groups = shard.groups().all();
  auto at = groups.lower_bound(from);
  for (; at != groups.end() && items < max_items; ++at, ++items) {
    GroupSample& group = out.groups.emplace_back();
    group.id = at->first;
    group.members = static_cast<int64_t>(at->second->size());
    if (const auto* share = dynamic_cast<const share_group::ShareGroup*>(at->second.get()))
      group.share = share->state;
    const OffsetStore::Topics* topics = shard.offsets().of_group(at->first);
    if (!topics || group.share) continue;
    for (const auto& [name, partitions] : *topics) {
      GroupSample::Topic& topic = group.topics.emplace_back();
      topic.name = name;
      topic.offsets.reserve(partitions.size());
      for (const auto& [partition, committed] : partitions.all()) {
        if (!committed.topic_id.is_zero()) topic.id = committed.topic_id;
        // Clients treat a negative offset as no offset.
        if (committed.offset >= 0)
          topic.offsets.push_back({PartitionId(partition), Offset(committed.offset)});
      }
      items += partitions.size();
    }
  }
  if (at != groups.end()) out.next = at->first;
  return out;
}

}  // namespace moldau
