#include "controller/admin/elr_clearing.h"

#include "metadata/quorum_acks.h"
#include "protocol/metadata/partition_change_record.h"

namespace moldau {

void add_cleared_elr(const ClusterImage& image, const TopicPartition& which, ClearedLists lists,
                     RecordBuffer& records) {
  protocol::PartitionChangeRecord record;
  record.topic_id = which.topic_id;
  record.partition_id = which.partition.value;
  record.eligible_leader_replicas.emplace();
  if (lists == ClearedLists::kElrAndLastKnownElr) record.last_known_elr.emplace();
  records.add(record, image.metadata_version().partition_record);
}

void add_cleared_stale_elrs(const ClusterImage& image, RecordBuffer& records) {
  if (image.feature_level(kEligibleLeaderReplicasFeature) > 0) return;
  image.topics().for_each([&](const Uuid& id, const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
      if (p.has_leader() && is_subject_to_clear_elr(image, p))
        add_cleared_elr(image, {id, index}, ClearedLists::kElrAndLastKnownElr, records);
    });
  });
}

}  // namespace moldau
