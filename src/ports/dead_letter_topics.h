// Which topics have opted in to dead letters (KIP-1191).
#pragma once
#include "config/value.h"
#include "metadata/cluster_image.h"

namespace moldau {

inline constexpr std::string_view kDeadLetterOptInKey = "errors.deadletterqueue.group.enable";

inline bool accepts_dead_letters(const ClusterImage& image, std::string_view topic) {
  const std::string* opt_in = image.config(ConfigType::kTopic, topic, kDeadLetterOptInKey);
  return opt_in && config::parse_boolean(*opt_in).value_or(false);
}

}  // namespace moldau
