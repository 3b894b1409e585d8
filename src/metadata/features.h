// Feature levels (KIP-584): what the cluster has agreed to use, what this release can.
//
// A metadata.version is a row of capabilities. Code asks for a capability, never whether one level is greater
// than another: Apache Kafka's later levels, which this release lacks, may lie between its own and ours.
#pragma once
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/persistent_map.h"
#include "base/result.h"

namespace moldau {

inline constexpr std::string_view kMetadataVersionFeature = "metadata.version";
inline constexpr std::string_view kEligibleLeaderReplicasFeature = "eligible.leader.replicas.version";
inline constexpr std::string_view kGroupFeature = "group.version";
inline constexpr std::string_view kKraftFeature = "kraft.version";
inline constexpr std::string_view kMirrorFeature = "moldau.mirror.version";  // the first mirror raises it
// Says of a node at which of our own levels of metadata.version it can run; never finalized itself. A range has no holes, so
// a node registers with Kafka's levels of metadata.version and with this.
inline constexpr std::string_view kMoldauFeature = "moldau.version";
inline constexpr std::string_view kQuorumAcksFeature = "quorum.acks.version";  // Kafka's nodes lack it
// At level 1, the brokers' schema registry owns the topic _schemas (metadata/schemas_topic.h).
inline constexpr std::string_view kRegistryFeature = "moldau.registry.version";
inline constexpr std::string_view kShareFeature = "share.version";
inline constexpr std::string_view kStreamsFeature = "streams.version";
inline constexpr std::string_view kTransactionFeature = "transaction.version";

struct MetadataVersion {
  int16_t level;
  std::string_view name;
  int16_t register_broker_record;  // versions to write
  int16_t partition_record;        // of PartitionRecord and PartitionChangeRecord
  bool epoch_bump_on_isr_shrink;   // followers of old need a new leader epoch (KAFKA-15021)
  bool transactions;               // BeginTransactionRecord (KIP-868)
  bool controller_registration;    // RegisterControllerRecord (KIP-919)
  bool directory_assignment;       // KIP-858
  bool eligible_leader_replicas;   // KIP-966; in use only if its own feature is
  bool cordoned_log_dirs;          // KIP-1066
  bool controller_unregistration;  // UnregisterControllerRecord (KIP-1312)
  bool cluster_id;                 // ClusterIdRecord (KIP-1262)
  bool metadata_changed;           // records differ from the level before: there is no way back
};

inline constexpr int16_t kLeastMetadataVersion = 7;
inline constexpr int16_t kLatestKafkaMetadataVersion = 33;  // 4.4-IV2
// Our own: above all that Apache Kafka will come to. So is the ClusterIdRecord's number.
inline constexpr int16_t kMoldauMetadataVersion = 1000;  // moldau-1.0-IV0
inline constexpr int16_t kClusterIdRecordType = 1000;

// The levels of moldau.version. A node registers with the highest one that it supports, and Apache Kafka's nodes with none.
inline constexpr int16_t kMoldauVersion = 1;     // the first that runs at kMoldauMetadataVersion
inline constexpr int16_t kLastReleaseLevel = 9;  // of release 0.5; the controller refuses nodes below it
inline constexpr int16_t kThisReleaseLevel = 10;

// A broker registers with it if it has a store for tiered storage. Never finalized.
inline constexpr std::string_view kTieredStoreFeature = "moldau.tiered.store";

// Rows by level.
std::span<const MetadataVersion> metadata_versions();
const MetadataVersion* find_metadata_version(int16_t level);  // nullptr: this release doesn't know it
// By its name, or by the release that it came with: "4.4-IV2", "4.4".
const MetadataVersion* find_metadata_version(std::string_view name);
// Those that this release knows, as a sentence has them: "7 to 33 and 1000", "3.3-IV3 to 4.4-IV2, and moldau-1.0-IV0".
std::string known_metadata_versions();
std::string known_metadata_version_names();

struct SupportedFeature {
  std::string_view name;
  int16_t min_level;
  int16_t max_level;
};
// What a cluster of this release's nodes can be set to, as tools are told. Features that aren't among them are at level 0.
std::span<const SupportedFeature> supported_features();
// Whether it can be set to that level; to 0 only if it is among them.
bool is_supported(std::string_view name, int64_t level);
// What a broker or controller of this release registers with.
std::span<const SupportedFeature> registered_features();

enum class UpgradeType : int8_t {
  kUpgrade = 1,
  kSafeDowngrade = 2,
  kUnsafeDowngrade = 3
};  // of UpdateFeatures

// Finalized levels by name; a feature at level 0 isn't in it.
using FeatureLevels = PersistentMap<std::string, int16_t>;

// Whether metadata written at level `from` can be read at `to`, or the other way round: no level from the lower
// one, itself excepted, to the higher has changed it. Both known.
bool same_metadata(int16_t from, int16_t to);

// Whether Apache Kafka or this release has one of that name, supported here or not.
bool is_feature(std::string_view name);

struct FeatureLevel {
  std::string_view name;
  int16_t level;
};
// What a node has to have registered with if it is to run at this level.
FeatureLevel registered_as(std::string_view name, int16_t level);
// What has to be there before, if anything; of the features that this release supports.
std::optional<FeatureLevel> feature_dependency(std::string_view name, int16_t level);
// Whether a feature that is at `level` gives what needs `needed`.
bool satisfies(const FeatureLevel& needed, int16_t level);

// Whether this release can run a cluster at these levels. The sentence names the feature and the way out.
Status check_supported(const FeatureLevels& levels);

}  // namespace moldau
