#include "metadata/features.h"

#include <algorithm>
#include <string>

#include "protocol/metadata/cluster_id_record.h"

namespace moldau {
namespace {

constexpr MetadataVersion kMetadataVersions[] = {
    // level, name, RegisterBroker, Partition, bump, transactions, controllers, directories, ELR, cordoned,
    // unregistration, cluster id, changed
    {7, "3.3-IV3", 1, 0, true, false, false, false, false, false, false, false, true},
    {8, "3.4-IV0", 2, 0, true, false, false, false, false, false, false, false, true},
    {9, "3.5-IV0", 2, 0, true, false, false, false, false, false, false, false, false},
    {10, "3.5-IV1", 2, 0, true, false, false, false, false, false, false, false, false},
    {11, "3.5-IV2", 2, 0, true, false, false, false, false, false, false, false, true},
    {12, "3.6-IV0", 2, 0, false, false, false, false, false, false, false, false, false},
    {13, "3.6-IV1", 2, 0, false, true, false, false, false, false, false, false, true},
    {14, "3.6-IV2", 2, 0, false, true, false, false, false, false, false, false, true},
    {15, "3.7-IV0", 2, 0, false, true, true, false, false, false, false, false, true},
    {16, "3.7-IV1", 2, 0, false, true, true, false, false, false, false, false, false},
    {17, "3.7-IV2", 3, 1, false, true, true, true, false, false, false, false, true},
    {18, "3.7-IV3", 3, 1, false, true, true, true, false, false, false, false, false},
    {19, "3.7-IV4", 3, 1, false, true, true, true, false, false, false, false, false},
    {20, "3.8-IV0", 3, 1, false, true, true, true, false, false, false, false, false},
    {21, "3.9-IV0", 3, 1, false, true, true, true, false, false, false, false, false},
    {22, "4.0-IV0", 3, 1, false, true, true, true, false, false, false, false, false},
    {23, "4.0-IV1", 3, 2, false, true, true, true, true, false, false, false, true},
    {24, "4.0-IV2", 3, 2, false, true, true, true, true, false, false, false, false},
    {25, "4.0-IV3", 3, 2, false, true, true, true, true, false, false, false, false},
    {26, "4.1-IV0", 3, 2, false, true, true, true, true, false, false, false, false},
    {27, "4.1-IV1", 3, 2, false, true, true, true, true, false, false, false, false},
    {28, "4.2-IV0", 3, 2, false, true, true, true, true, false, false, false, false},
    {29, "4.2-IV1", 3, 2, false, true, true, true, true, false, false, false, false},
    {30, "4.3-IV0", 4, 2, false, true, true, true, true, true, false, false, true},
    {31, "4.4-IV0", 4, 2, false, true, true, true, true, true, false, false, false},
    {32, "4.4-IV1", 4, 2, false, true, true, true, true, true, false, false, true},
    {kLatestKafkaMetadataVersion, "4.4-IV2", 4, 2, false, true, true, true, true, true, true, false, true},
    {kMoldauMetadataVersion, "moldau-1.0-IV0", 4, 2, false, true, true, true, true, true, true, true, true},
};
static_assert(std::ranges::is_sorted(kMetadataVersions, {}, &MetadataVersion::level));
static_assert(protocol::ClusterIdRecord::kType == protocol::MetadataRecordType{kClusterIdRecordType});

constexpr SupportedFeature kSupportedFeatures[] = {
    {kMetadataVersionFeature, kLeastMetadataVersion, kMoldauMetadataVersion},
    {kEligibleLeaderReplicasFeature, 0, 1},
    {kGroupFeature, 0, 1},
    {kKraftFeature, 0, 1},
    {kMirrorFeature, 0, 1},
    {kQuorumAcksFeature, 0, 1},
    {kRegistryFeature, 0, 1},
    {kShareFeature, 0, 2},
    {kStreamsFeature, 0, 1},
    {kTransactionFeature, 0, 2},
};

constexpr SupportedFeature kRegisteredFeatures[] = {
    {kMetadataVersionFeature, kLeastMetadataVersion, kLatestKafkaMetadataVersion},
    {kEligibleLeaderReplicasFeature, 0, 1},
    {kGroupFeature, 0, 1},
    {kKraftFeature, 0, 1},
    {kMirrorFeature, 0, 1},
    {kMoldauFeature, 0, kThisReleaseLevel},
    {kQuorumAcksFeature, 0, 1},
    {kRegistryFeature, 0, 1},
    {kShareFeature, 0, 2},
    {kStreamsFeature, 0, 1},
    {kTransactionFeature, 0, 2},
};

SupportedFeature supported(std::string_view name) {
  for (const SupportedFeature& f : kSupportedFeatures)
    if (f.name == name) return f;
  return {name, 0, 0};
}

}  // namespace

std::span<const MetadataVersion> metadata_versions() {
  return kMetadataVersions;
}

const MetadataVersion* find_metadata_version(int16_t level) {
  const auto at = std::ranges::lower_bound(kMetadataVersions, level, {}, &MetadataVersion::level);
  return at != std::end(kMetadataVersions) && at->level == level ? at : nullptr;
}

const MetadataVersion* find_metadata_version(std::string_view name) {
  const MetadataVersion* found = nullptr;
  for (const MetadataVersion& row : kMetadataVersions) {
    const bool of_release = row.name.starts_with(name) && row.name.substr(name.size()).starts_with("-IV");
    if (row.name == name || of_release) found = &row;
  }
  return found;
}

std::string known_metadata_versions() {
  return std::to_string(kLeastMetadataVersion) + " to " + std::to_string(kLatestKafkaMetadataVersion) +
         " and " + std::to_string(kMoldauMetadataVersion);
}

std::string known_metadata_version_names() {
  const auto name_of = [](int16_t level) { return std::string(find_metadata_version(level)->name); };
  return name_of(kLeastMetadataVersion) + " to " + name_of(kLatestKafkaMetadataVersion) + ", and " +
         name_of(kMoldauMetadataVersion);
}

bool same_metadata(int16_t from, int16_t to) {
  const MetadataVersion *low = find_metadata_version(from), *high = find_metadata_version(to);
  if (low > high) std::swap(low, high);
  for (const MetadataVersion* row = high; row > low; --row)
    if (row->metadata_changed) return false;
  return true;
}

bool is_feature(std::string_view name) {
  constexpr std::string_view kNames[] = {kMetadataVersionFeature, kEligibleLeaderReplicasFeature,
                                         kGroupFeature,           kKraftFeature,
                                         kShareFeature,           kStreamsFeature,
                                         kTransactionFeature,     kQuorumAcksFeature,
                                         kMirrorFeature,          kRegistryFeature};
  return std::ranges::find(kNames, name) != std::end(kNames);
}

std::optional<FeatureLevel> feature_dependency(std::string_view name, int16_t level) {
  // Its records are those of 4.0-IV1.
  if (name == kEligibleLeaderReplicasFeature && level >= 1) return FeatureLevel{kMetadataVersionFeature, 23};
  if (name == kQuorumAcksFeature && level >= 1) return FeatureLevel{kEligibleLeaderReplicasFeature, 1};
  return std::nullopt;
}

bool satisfies(const FeatureLevel& needed, int16_t level) {
  if (needed.name != kMetadataVersionFeature) return level >= needed.level;
  const MetadataVersion* row = find_metadata_version(level);
  return row && row->eligible_leader_replicas;  // what the one dependency on it is about
}

FeatureLevel registered_as(std::string_view name, int16_t level) {
  const MetadataVersion* row = name == kMetadataVersionFeature ? find_metadata_version(level) : nullptr;
  if (row && row->level == kMoldauMetadataVersion) return {kMoldauFeature, kMoldauVersion};
  return {name, level};
}

std::span<const SupportedFeature> supported_features() {
  return kSupportedFeatures;
}

bool is_supported(std::string_view name, int64_t level) {
  const auto at = std::ranges::find(kSupportedFeatures, name, &SupportedFeature::name);
  if (at == std::end(kSupportedFeatures) || level < at->min_level || level > at->max_level) return false;
  return name != kMetadataVersionFeature || find_metadata_version(static_cast<int16_t>(level)) != nullptr;
}

std::span<const SupportedFeature> registered_features() {
  return kRegisteredFeatures;
}

Status check_supported(const FeatureLevels& levels) {
  const int16_t* version = levels.find(kMetadataVersionFeature);
  if (version && !find_metadata_version(*version))
    return fail(ErrorCode::kUnsupportedVersion,
                "the cluster's metadata has metadata.version " + std::to_string(*version) +
                    ", but this release supports levels " + known_metadata_versions() +
                    ". Start a release that supports it, or change the level with one that does: "
                    "kafka-features --help");
  std::string have, way_out;
  levels.for_each([&](const std::string& name, int16_t level) {
    const SupportedFeature can = supported(name);
    if (level >= can.min_level && level <= can.max_level) return;
    have += (have.empty() ? "" : ", ") + name + " at level " + std::to_string(level);
    way_out += " --feature " + name + "=" + std::to_string(can.max_level);
  });
  if (have.empty()) return {};
  return fail(ErrorCode::kUnsupportedVersion,
              "the cluster's metadata has " + have +
                  ", which this release doesn't support. Lower it with an "
                  "Apache Kafka node: kafka-features downgrade" +
                  way_out + ". If the cluster has never run, empty the directories and format them with" +
                  way_out);
}

}  // namespace moldau
