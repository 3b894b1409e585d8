// quorum.acks.opt.in as nodes read it from the image. See docs/features/quorum-acks.md.
#pragma once
#include <string>
#include <string_view>

#include "metadata/cluster_image.h"
#include "metadata/topic_names.h"

namespace moldau {

inline constexpr std::string_view kQuorumAcksOptIn = "quorum.acks.opt.in";

// Whether plain acks=all and transaction markers wait for the whole ISR in spite of quorum.required.acks.
// The topic's own value counts, or else the cluster's default, which skips internal topics.
inline bool quorum_acks_opt_in(const ClusterImage& image, std::string_view topic) {
  const std::string* text = image.config(ConfigType::kTopic, topic, kQuorumAcksOptIn);
  if (!text && !is_internal_topic(topic)) text = image.config(ConfigType::kBroker, "", kQuorumAcksOptIn);
  // It was validated: "true" or "false" in any letter case, perhaps with blanks.
  return text && text->find_first_of("tT") != std::string::npos;
}

}  // namespace moldau
