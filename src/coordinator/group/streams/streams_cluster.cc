#include "coordinator/group/streams/streams_cluster.h"

#include <algorithm>
#include <utility>

#include "config/value.h"

namespace moldau::streams {
namespace {

constexpr std::string_view kStreamsKeys = "streams";

}  // namespace

void StreamsCluster::update(std::shared_ptr<const ClusterImage> image, const ClusterDelta& delta) {
  image_ = std::move(image);
  for (const auto& [id, change] : delta.topics) hashes_.forget(id);
  if (!delta.topics.empty()) ++topics_version_;
}

int32_t StreamsCluster::session_timeout_ms(std::string_view group) const {
  return options_.session_timeout_ms(*image_, kStreamsKeys, group);
}

Settings StreamsCluster::settings_of(std::string_view group) const {
  const auto number = [&]<class Integer>(std::string_view key, Integer of_broker) {
    const std::string* text = image_->config(ConfigType::kGroup, group, key);
    const auto own = text ? config::parse_integer(config::trim(*text)) : std::nullopt;
    return own && std::in_range<Integer>(*own) ? static_cast<Integer>(*own) : of_broker;
  };
  const std::string* tags = image_->config(ConfigType::kGroup, group, "streams.rack.aware.assignment.tags");
  // The broker's bounds may have changed since a value was set.
  return {options_.heartbeat_interval_ms(*image_, kStreamsKeys, group),
          options_.assignment_interval_ms(*image_, kStreamsKeys, group),
          number("streams.initial.rebalance.delay.ms", options_.initial_delay_ms),
          std::min(number("streams.num.standby.replicas", options_.standby_replicas),
                   options_.max_standby_replicas),
          std::max(number("streams.task.offset.interval.ms", options_.task_offset_interval_ms),
                   options_.min_task_offset_interval_ms),
          number("streams.acceptable.recovery.lag", options_.acceptable_recovery_lag),
          config::split_list(tags ? *tags : options_.rack_tags)};
}

const CachedLayout& StreamsCluster::layout_of(const StreamsGroup& group) {
  CachedLayout& cached = group.memory().cached;
  const std::shared_ptr<const Topology>& topology = group.topology();
  if (cached.topology == topology && cached.topics_version == topics_version_) return cached;
  const int64_t hash = hashes_.combined(topology->required_topics(), *image_);
  if (cached.topology != topology || cached.topics_hash != hash)
    cached.layout = lay_out_topics(*topology, *image_);
  cached.topology = topology;
  cached.topics_version = topics_version_;
  cached.topics_hash = hash;
  return cached;
}

}  // namespace moldau::streams
