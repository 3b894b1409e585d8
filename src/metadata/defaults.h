// What the metadata says about the cluster's defaults. See docs/internals/defaults.md.
//
// No node has the ids of the two broker resources, so no request can change them, and Apache Kafka carries them along without
// effect.
#pragma once
#include <optional>
#include <vector>

#include "base/defaults.h"
#include "metadata/cluster_image.h"

namespace moldau {

inline constexpr ConfigResourceView kDefaultsResource{ConfigType::kBroker, "-3"};
inline constexpr std::string_view kDefaultsInForceKey = "in.force";
inline constexpr std::string_view kChosenMinIsrKey =
    "chosen.min.isr";  // a request has set the cluster's value

// By topic id: the replication factor that a topic has not reached yet.
inline constexpr ConfigResourceView kReplicaGoalsResource{ConfigType::kBroker, "-4"};

// What a node's file says. It registers that as two features that are never finalized.
struct DefaultsWish {
  bool accepts_moldau = false;  // false too for Apache Kafka and release 0.5
  int16_t min_isr = 0;          // 0: not set

  static DefaultsWish of(const FeatureRanges& registered);
};

// All that a node of this release registers with.
std::vector<SupportedFeature> registered_features(const DefaultsWish& wish);

Defaults defaults_in_force(const ClusterImage& image);
// For the topics that set no min ISR.
inline bool min_isr_follows_replicas(const ClusterImage& image) {
  return defaults_in_force(image) == Defaults::kMoldau && !image.config(ConfigType::kBroker, "", kMinIsr);
}
std::optional<std::string_view> stored_name(Defaults defaults);  // the value of kDefaultsInForceKey

std::optional<int32_t> replica_goal(const ClusterImage& image, const Uuid& topic);

// Whether a change of the resource can change a node's settings.
inline bool bears_on_brokers(const ConfigResourceView& resource) {
  return resource.type == ConfigType::kBroker &&
         (!resource.name.starts_with('-') || resource == kDefaultsResource);
}

// min_isr_for() a partition with these lists.
int32_t min_isr_for(int32_t of_topic, const ReplicaList& replicas, const ReplicaList& adding);
inline int32_t min_isr_for(int32_t of_topic, const PartitionRegistration& partition) {
  return min_isr_for(of_topic, partition.replicas, partition.adding_replicas);
}

}  // namespace moldau
