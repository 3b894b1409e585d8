// The rule for the topic keys of schema validation.
#pragma once
#include "config/resolution.h"
#include "metadata/cluster_image.h"

namespace moldau {

// INVALID_CONFIG if a topic with these values would not be validated by every broker.
Status check_validation_keys(const ClusterImage& image, const config::Properties& after);

}  // namespace moldau
