// Whether nodes have the levels of moldau.version at which they exchange what keeps replicas from losing or resurrecting records.
#pragma once
#include <algorithm>
#include <cstdint>

#include "metadata/cluster_image.h"
#include "metadata/features.h"

namespace moldau {

// 0 for Apache Kafka's nodes.
inline int16_t moldau_version_of(const FeatureRanges& registered) {
  const auto own = registered.find(kMoldauFeature);
  return own == registered.end() ? int16_t{0} : own->second.max_level;
}

inline bool has_safety_version(const FeatureRanges& registered) {
  return moldau_version_of(registered) >= kMoldauVersionWithSafety;
}

inline bool has_conflicts_version(const FeatureRanges& registered) {
  return moldau_version_of(registered) >= kMoldauVersionWithConflicts;
}

inline bool all_brokers_have(const ClusterImage& image, int16_t moldau_version) {
  bool all = true;
  image.brokers().for_each([&](BrokerId, const BrokerRegistration& broker) {
    all = all && moldau_version_of(broker.features) >= moldau_version;
  });
  return all;
}

// By the broker's last registration, also while it is down. False if it is not registered.
inline bool has_safety_version(const ClusterImage& image, BrokerId id) {
  const BrokerRegistration* broker = image.broker(id);
  return broker && has_safety_version(broker->features);
}

// Whether the partition's replicas may rely on the controller to settle conflicts between their logs (docs/internals/conflicts.md).
inline bool settles_conflicts(const ClusterImage& image, const PartitionRegistration& partition) {
  bool all = image.controllers().size() > 0;
  image.controllers().for_each([&](BrokerId, const ControllerRegistration& controller) {
    all = all && has_conflicts_version(controller.features);
  });
  return all && std::ranges::all_of(partition.replicas.raw(), [&](int32_t id) {
           const BrokerRegistration* broker = image.broker(BrokerId(id));
           return !broker || has_conflicts_version(broker->features);
         });
}

// Whether a replica whose log is missing stays offline until the partition has a leader. Otherwise its broker creates an empty
// log at once, as Kafka does, because this controller could not give the missing one up on request.
inline bool keeps_missing_logs_offline(const ClusterImage& image, const PartitionRegistration& partition) {
  return image.metadata_version().directory_assignment && settles_conflicts(image, partition);
}

}  // namespace moldau
