// TopicHashes: a cache of the hashes by which a group notices that its topics have changed.
#pragma once
#include <map>
#include <string>

#include "metadata/cluster_image.h"

namespace moldau {

// Kafka's hash of a topic's id, name, partition count and racks (KIP-1101). It must be the same bit for bit: a group rebalances
// when its coordinator computes another hash than the stored one.
int64_t topic_hash(const TopicImage& topic, const ClusterImage& image);

class TopicHashes {
 public:
  // The hash over the topics that exist; 0 if there is none. Only the keys of `topics` count.
  int64_t combined(const PersistentMap<std::string, int32_t>& topics, const ClusterImage& image);
  // Call it for each topic that changes.
  void forget(const Uuid& topic) { hashes_.erase(topic); }

 private:
  std::map<Uuid, int64_t> hashes_;
};

}  // namespace moldau
