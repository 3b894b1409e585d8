// Cordoned log directories (KIP-1066) keep their replicas, and get no new ones.
//
// A broker reports them in its heartbeats. The dynamic value "*" counts before that, and with any metadata.version.
#pragma once
#include "metadata/cluster_image.h"

namespace moldau {

inline constexpr std::string_view kCordonedLogDirs = "cordoned.log.dirs";

// All its directories are.
inline bool is_cordoned(const ClusterImage& image, const BrokerRegistration& broker) {
  const std::string* dirs =
      image.config(ConfigType::kBroker, std::to_string(broker.id.value), kCordonedLogDirs);
  return (dirs && dirs->contains('*')) || !broker.has_uncordoned_dir();
}

}  // namespace moldau
