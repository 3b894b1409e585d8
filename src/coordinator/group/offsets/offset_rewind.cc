#include "coordinator/group/offsets/offset_rewind.h"

#include "coordinator/group/offsets/offset_record.h"
#include "metadata/lost_ends.h"

namespace moldau {
namespace {

// Not every client commits the leader epoch of its last record.
bool was_committed_before(const CommittedOffset& offset, const LostEnd& lost) {
  return offset.leader_epoch < lost.epoch.value && offset.committed_ms <= lost.at_ms;
}

}  // namespace

Effects rewind_to_lost_ends(const OffsetStore& offsets, const ClusterImage& image) {
  Effects out;
  out.atomic = false;
  out.replay = true;
  if (!has_lost_ends(image)) return out;
  for (const auto& [group, topics] : offsets.groups()) {
    for (const auto& [name, partitions] : topics) {
      const TopicImage* topic = image.topic(name);
      if (!topic) continue;
      for (const auto& [partition, offset] : partitions.all()) {
        const auto lost = LostEnd::read(image, {topic->id, PartitionId(partition)});
        if (!lost || offset.offset <= lost->end.value || !was_committed_before(offset, *lost)) continue;
        out.records.push_back(offset_record(group, name, partition,
                                            {.offset = lost->end.value,
                                             .metadata = offset.metadata,
                                             .commit_timestamp = offset.committed_ms,
                                             .expire_timestamp = offset.expires_ms,
                                             .topic_id = offset.topic_id,
                                             .copied = offset.copied}));
      }
    }
  }
  return out;
}

}  // namespace moldau
