#include "metadata/bootstrap_records.h"

#include <algorithm>
#include <utility>

#include "metadata/features.h"
#include "protocol/frame.h"
#include "protocol/metadata/cluster_id_record.h"
#include "protocol/metadata/feature_level_record.h"

namespace moldau {
namespace {

// Of which on a new cluster has eligible leader replicas by itself, as Apache Kafka's.
constexpr std::string_view kEligibleLeadersFrom = "4.1-IV0";
constexpr std::string_view kConsumerGroupsFrom = "4.0-IV0";
constexpr std::string_view kTransactionVersionFrom = "4.0-IV2";
constexpr std::string_view kShareGroupsFrom = "4.2-IV0";
constexpr std::string_view kStreamsGroupsFrom = "4.2-IV1";
constexpr std::string_view kDeadLettersFrom = "4.4-IV0";

Status check(const std::string& name, int16_t level) {
  if (is_supported(name, level) || (level == 0 && is_feature(name) && name != kMetadataVersionFeature))
    return {};
  return fail(ErrorCode::kInvalidConfig,
              name + "=" + std::to_string(level) +
                  ": not supported for a new cluster. This release supports metadata.version " +
                  known_metadata_versions() +
                  ", eligible.leader.replicas.version, group.version, quorum.acks.version and "
                  "streams.version at 0 and 1, and share.version and transaction.version at 0 to 2");
}

int16_t default_level(const SupportedFeature& feature, const MetadataVersion& version,
                      const ChosenLevels& earlier) {
  if (feature.name == kMetadataVersionFeature) return version.level;
  if (feature.name == kMirrorFeature || feature.name == kRegistryFeature) return 0;
  // Not at Kafka's levels, where Kafka's nodes must be able to join.
  if (feature.name == kQuorumAcksFeature)
    return version.level == kMoldauMetadataVersion ? earlier.find(kEligibleLeaderReplicasFeature)->second
                                                   : int16_t{0};
  // Rows are in the order of the levels; a later one has what an earlier one has.
  if (feature.name == kGroupFeature && &version < find_metadata_version(kConsumerGroupsFrom)) return 0;
  if (feature.name == kTransactionFeature && &version < find_metadata_version(kTransactionVersionFrom))
    return 0;
  if (feature.name == kShareFeature && &version < find_metadata_version(kShareGroupsFrom)) return 0;
  if (feature.name == kShareFeature && &version < find_metadata_version(kDeadLettersFrom)) return 1;
  if (feature.name == kStreamsFeature && &version < find_metadata_version(kStreamsGroupsFrom)) return 0;
  const bool of_its_time = &version >= find_metadata_version(kEligibleLeadersFrom);
  return feature.name == kEligibleLeaderReplicasFeature && !of_its_time ? int16_t{0} : feature.max_level;
}

}  // namespace

Result<RecordBuffer> bootstrap_records(const ChosenLevels& chosen, std::string_view cluster_id) {
  for (const auto& [name, level] : chosen) TRY(check(name, level));
  const auto named = chosen.find(kMetadataVersionFeature);
  const MetadataVersion& version =
      *find_metadata_version(named == chosen.end() ? kLatestKafkaMetadataVersion : named->second);
  RecordBuffer records;
  ChosenLevels levels;  // a feature comes after those that it depends on
  for (const SupportedFeature& f : supported_features()) {
    if (f.name == kKraftFeature) continue;
    const auto at = chosen.find(f.name);
    const int16_t level = at == chosen.end() ? default_level(f, version, levels) : at->second;
    levels.emplace(f.name, level);
    if (const auto needed = feature_dependency(f.name, level);
        needed && !satisfies(*needed, levels.find(needed->name)->second)) {
      const std::string what = needed->name == kMetadataVersionFeature
                                   ? "metadata.version " +
                                         std::string(find_metadata_version(needed->level)->name) +
                                         " or a later one, not on " + std::string(version.name)
                                   : std::string(needed->name) + "=" + std::to_string(needed->level);
      return fail(ErrorCode::kInvalidConfig,
                  std::string(f.name) + "=" + std::to_string(level) + " depends on " + what);
    }
    if (level > 0) records.add(protocol::FeatureLevelRecord{.name = f.name, .feature_level = level}, 0);
  }
  if (version.cluster_id && !cluster_id.empty())
    records.add(protocol::ClusterIdRecord{.cluster_id = cluster_id}, 0);
  return records;
}

RecordBuffer default_bootstrap_records() {
  return *bootstrap_records({});
}

RecordBuffer unformatted_bootstrap_records() {
  return *bootstrap_records({{std::string(kMetadataVersionFeature), kMoldauMetadataVersion}});
}

bool remove_feature_level(RecordBuffer& records, std::string_view feature) {
  const RecordBuffer all = std::exchange(records, {});
  for (size_t i = 0; i < all.size(); ++i) {
    protocol::Decoder in(all[i]);
    protocol::FeatureLevelRecord level;
    if (!protocol::decode_framed(in, level) || level.name != feature) records.add_framed(all[i]);
  }
  return records.size() < all.size();
}

}  // namespace moldau
