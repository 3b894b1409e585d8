// A recovery of the metadata may lose a topic's remote.storage.enable=true.
#pragma once
#include "base/history_number.h"
#include "metadata/cluster_image.h"
#include "metadata/topic_traits.h"

namespace moldau {

// True for a topic that went through a recovery in a cluster that uses tiered storage. A recovery raises the leader epochs by
// kEpochsPerHistory, which tells such a topic from a later one.
inline bool may_have_lost_tiering(const ClusterImage& image, std::string_view name,
                                  LeaderEpoch first_epoch = LeaderEpoch(0)) {
  if (history_number(image.epoch()) == 0 || !image.topic(kRemoteLogMetadataTopic)) return false;
  const TopicImage* topic = image.topic(name);
  const PartitionRegistration* first = topic ? topic->partition(PartitionId(0)) : nullptr;
  return first && history_number(first->leader_epoch) > history_number(first_epoch);
}

// For a topic that is not tiered. Turning tiering off takes one of these keys.
inline bool may_have_been_tiered(const ClusterImage& image, std::string_view name) {
  return image.topic(kRemoteLogMetadataTopic) && !topic_traits(name).is_system &&
         (image.config(ConfigType::kTopic, name, "remote.storage.enable") ||
          image.config(ConfigType::kTopic, name, "remote.log.delete.on.disable"));
}

}  // namespace moldau
