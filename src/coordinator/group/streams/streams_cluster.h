// StreamsCluster: what the streams groups of one shard need from the cluster's metadata.
#pragma once
#include "coordinator/group/membership/topic_hashes.h"
#include "coordinator/group/streams/streams_group.h"
#include "coordinator/group/streams/streams_options.h"
#include "metadata/cluster_delta.h"

namespace moldau::streams {

// A group's own configuration, or else the broker's. Valid until the next image.
struct Settings {
  int32_t heartbeat_interval_ms = 0;
  int32_t assignment_interval_ms = 0;
  int32_t initial_delay_ms = 0;
  int32_t standby_replicas = 0;
  int32_t task_offset_interval_ms = 0;
  int64_t acceptable_recovery_lag = 0;
  std::vector<std::string_view> rack_tags;
};

class StreamsCluster {
 public:
  explicit StreamsCluster(Options options) : options_(std::move(options)) {}

  void update(std::shared_ptr<const ClusterImage> image, const ClusterDelta& delta);
  const ClusterImage& image() const { return *image_; }
  const Options& options() const { return options_; }

  int32_t session_timeout_ms(std::string_view group) const;
  Settings settings_of(std::string_view group) const;
  // The group has a topology. The result is in its memory, and is computed again only when one of its topics has changed.
  const CachedLayout& layout_of(const StreamsGroup& group);

 private:
  Options options_;
  std::shared_ptr<const ClusterImage> image_ = std::make_shared<const ClusterImage>();
  uint64_t topics_version_ = 0;  // counts the images that changed a topic
  TopicHashes hashes_;
};

}  // namespace moldau::streams
