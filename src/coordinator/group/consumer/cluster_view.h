// ClusterView: what the consumer groups of one shard need from the cluster's metadata: topics, their hashes, and the groups'
// configurations.
#pragma once
#include <map>
#include <memory>
#include <string_view>

#include "coordinator/group/consumer/consumer_group.h"
#include "coordinator/group/consumer/consumer_options.h"
#include "coordinator/group/membership/topic_hashes.h"
#include "metadata/cluster_delta.h"

namespace moldau::consumer {

class ClusterView {
 public:
  explicit ClusterView(Options options);

  void update(std::shared_ptr<const ClusterImage> image, const ClusterDelta& delta);
  const ClusterImage& image() const { return *image_; }
  const Options& options() const { return options_; }
  // The offset of the last image that may have had a new topic.
  int64_t last_topic_creation() const { return last_topic_creation_; }

  int64_t metadata_hash(const ConsumerGroup& group) {
    return hashes_.combined(group.subscribed_topics(), *image_);
  }
  // Whether the group's stored hash is outdated. Cheap while neither the group's epoch nor a topic has changed.
  bool has_new_metadata(const ConsumerGroup& group);
  void forget_group(std::string_view group);

  int32_t session_timeout_ms(std::string_view group) const;
  int32_t heartbeat_interval_ms(std::string_view group) const;
  int32_t assignment_interval_ms(std::string_view group) const;
  const assignor::NamedAssignor& assignor_of(const ConsumerGroup& group) const;

 private:
  Options options_;
  std::shared_ptr<const ClusterImage> image_;
  int64_t last_topic_creation_ = -1;
  TopicHashes hashes_;
  // The epoch and hash that were found up to date since the last change of a topic.
  std::map<std::string, std::pair<int32_t, int64_t>, std::less<>> checked_groups_;
};

}  // namespace moldau::consumer
