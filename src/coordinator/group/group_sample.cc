#include "coordinator/group/group_sample.h"

#include "coordinator/group/group_shard.h"

namespace moldau {

GroupSamples sample_groups(const GroupShard& shard, std::string_view from, size_t max_items) {
  GroupSamples out;
  size_t items = 0;
  AnyGroup at = shard.first_group(from);
  for (; at && items < max_items; at = shard.next_group(at), ++items) {
    GroupSample& group = out.groups.emplace_back();
    group.id = at.id();
    group.members = static_cast<int64_t>(at.size());
    const OffsetStore::Topics* topics = shard.offsets().of_group(at.id());
    if (!topics) continue;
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
  if (at) out.next = at.id();
  return out;
}

}  // namespace moldau
