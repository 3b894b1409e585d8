// Raises and lowers the levels of features (KIP-584).
#pragma once
#include "client/cluster.h"

namespace moldau::client {

struct FeatureUpdate {
  std::string name;
  int16_t level = 0;
  int8_t upgrade_type =
      1;  // as in UpdateFeatures: 1 raises, 2 lowers, and 3 lowers even if that loses metadata
};
Status update_features(Cluster& cluster, std::span<const FeatureUpdate> updates, bool validate_only);

}  // namespace moldau::client
