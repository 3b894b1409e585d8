#include "metadata/quorum_acks.h"

#include <algorithm>
#include <charconv>

#include "metadata/defaults.h"
#include "metadata/topic_names.h"

namespace moldau {

int32_t quorum_required_acks(const ClusterImage& image, std::string_view topic) {
  return quorum_required_acks(image, topic, image.config(ConfigType::kTopic, topic, kQuorumRequiredAcks));
}

int32_t quorum_required_acks(const ClusterImage& image, std::string_view topic, const std::string* own) {
  if (!own && !is_internal_topic(topic)) own = image.config(ConfigType::kBroker, "", kQuorumRequiredAcks);
  if (!own || image.feature_level(kQuorumAcksFeature) == 0) return 0;
  // The controller has validated it. Like every number, it may have blanks and a plus sign in front.
  const size_t first = std::min(own->find_first_of("-0123456789"), own->size());
  int32_t value = 0;
  std::from_chars(own->data() + first, own->data() + own->size(), value);
  return std::max(value, 0);
}

bool is_subject_to_clear_elr(const ClusterImage& image, const PartitionRegistration& partition) {
  if (partition.elr.empty() && partition.last_known_elr.empty()) return false;
  if (partition.slack > 0) return false;  // its lists hold members
  // Nothing is committed without a leader, so its lists stay true. Nodes without the feature would clear them.
  return partition.has_leader() || image.feature_level(kQuorumAcksFeature) == 0;
}

int32_t min_insync_replicas(const ClusterImage& image, std::string_view topic, BrokerId node,
                            int32_t configured) {
  const std::string* text = image.config(ConfigType::kTopic, topic, kMinIsr);
  if (!text) text = image.config(ConfigType::kBroker, std::to_string(node.value), kMinIsr);
  if (!text) text = image.config(ConfigType::kBroker, "", kMinIsr);
  if (!text) return defaults_in_force(image) == Defaults::kMoldau ? kMinIsrByReplicas : configured;
  // The value is stored as it was given: it may have blanks and a plus sign in front.
  const size_t first = std::min(text->find_first_of("0123456789"), text->size());
  std::from_chars(text->data() + first, text->data() + text->size(), configured);
  return configured;
}

}  // namespace moldau
