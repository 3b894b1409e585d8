// The records that the clusters of these tests begin with.
#pragma once
#include <vector>

#include "metadata/bootstrap_records.h"
#include "metadata/features.h"
#include "protocol/metadata/feature_level_record.h"

namespace moldau::test {

// metadata.version alone: eligible leader replicas are switched on by those tests that are about them.
inline RecordBuffer bootstrap_without_eligible_leaders(int16_t level = kLatestKafkaMetadataVersion) {
  RecordBuffer records;
  records.add(protocol::FeatureLevelRecord{.name = kMetadataVersionFeature, .feature_level = level}, 0);
  return records;
}

// The lowest metadata.version, and each later one of Kafka's at which the records or the planners change.
inline std::vector<int16_t> older_levels() {
  std::vector<int16_t> levels;
  bool bumped = true;
  for (const MetadataVersion& version : metadata_versions()) {
    if (version.level >= kLatestKafkaMetadataVersion) break;
    if (version.metadata_changed || version.epoch_bump_on_isr_shrink != bumped) levels.push_back(version.level);
    bumped = version.epoch_bump_on_isr_shrink;
  }
  return levels;
}

}  // namespace moldau::test
