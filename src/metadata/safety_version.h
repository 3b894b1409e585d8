// The level of moldau.version at which nodes exchange what keeps replicas from losing or resurrecting records.
#pragma once
#include <cstdint>

#include "metadata/cluster_image.h"
#include "metadata/features.h"

namespace moldau {

inline constexpr int16_t kMoldauVersionWithSafety = 4;

// False for Apache Kafka's nodes and for older releases.
inline bool has_safety_version(const FeatureRanges& registered) {
  const auto own = registered.find(kMoldauFeature);
  return own != registered.end() && own->second.max_level >= kMoldauVersionWithSafety;
}

// By the broker's last registration, also while it is down. False if it is not registered.
inline bool has_safety_version(const ClusterImage& image, BrokerId id) {
  const BrokerRegistration* broker = image.broker(id);
  return broker && has_safety_version(broker->features);
}

}  // namespace moldau
