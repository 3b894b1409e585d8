// Whether nodes have the level of moldau.version at which they exchange reports of damage and of free space, and repair each other's logs.
#pragma once
#include <cstdint>

#include "metadata/cluster_image.h"
#include "metadata/features.h"

namespace moldau {

// False for Apache Kafka's nodes and for older releases.
inline bool has_healing_version(const FeatureRanges& registered) {
  const auto own = registered.find(kMoldauFeature);
  return own != registered.end() && own->second.max_level >= kMoldauVersionWithHealing;
}

// By the broker's last registration, also while it is down. False if it is not registered.
inline bool has_healing_version(const ClusterImage& image, BrokerId id) {
  const BrokerRegistration* broker = image.broker(id);
  return broker && has_healing_version(broker->features);
}

}  // namespace moldau
