#include "coordinator/group/consumer/cluster_view.h"

#include <utility>

#include "config/value.h"

namespace moldau::consumer {
namespace {

// The bounds may have changed since the value was set. A broker also starts if they contradict each other, which std::clamp forbids.
int32_t bounded(const std::string* configured, const BoundedMs& broker) {
  const auto value = configured ? config::parse_integer(config::trim(*configured)) : std::nullopt;
  if (!value) return broker.value;
  return static_cast<int32_t>(std::min<int64_t>(std::max<int64_t>(*value, broker.min), broker.max));
}

}  // namespace

ClusterView::ClusterView(Options options)
    : options_(std::move(options)), image_(std::make_shared<const ClusterImage>()) {}

void ClusterView::update(std::shared_ptr<const ClusterImage> image, const ClusterDelta& delta) {
  image_ = std::move(image);
  // Topics may have been created while the shard had no coordinator.
  if (last_topic_creation_ < 0) last_topic_creation_ = image_->offset().value;
  for (const auto& [id, change] : delta.topics) {
    hashes_.forget(id);
    if (change.kind == TopicChange::Kind::kCreated) last_topic_creation_ = image_->offset().value;
  }
  if (!delta.topics.empty()) checked_groups_.clear();
}

bool ClusterView::has_new_metadata(const ConsumerGroup& group) {
  const std::pair stored(group.epoch(), group.metadata_hash());
  if (const auto at = checked_groups_.find(group.id()); at != checked_groups_.end() && at->second == stored)
    return false;
  if (metadata_hash(group) != group.metadata_hash()) return true;
  checked_groups_.insert_or_assign(group.id(), stored);
  return false;
}

void ClusterView::forget_group(std::string_view group) {
  if (const auto at = checked_groups_.find(group); at != checked_groups_.end()) checked_groups_.erase(at);
}

int32_t ClusterView::session_timeout_ms(std::string_view group) const {
  return bounded(image_->config(ConfigType::kGroup, group, "consumer.session.timeout.ms"),
                 options_.session_timeout);
}

int32_t ClusterView::heartbeat_interval_ms(std::string_view group) const {
  return bounded(image_->config(ConfigType::kGroup, group, "consumer.heartbeat.interval.ms"),
                 options_.heartbeat_interval);
}

int32_t ClusterView::assignment_interval_ms(std::string_view group) const {
  constexpr std::string_view kBrokerKey = "group.consumer.assignment.interval.ms";
  const std::string* value = image_->config(ConfigType::kGroup, group, "consumer.assignment.interval.ms");
  if (!value) value = image_->config(ConfigType::kBroker, std::to_string(options_.broker.value), kBrokerKey);
  if (!value) value = image_->config(ConfigType::kBroker, "", kBrokerKey);
  return bounded(value, options_.assignment_interval);
}

// Members may have chosen an assignor that only their previous coordinator had.
const assignor::NamedAssignor& ClusterView::assignor_of(const ConsumerGroup& group) const {
  const assignor::NamedAssignor* preferred = options_.assignor_named(group.preferred_assignor());
  return preferred ? *preferred : *options_.assignors.front();
}

}  // namespace moldau::consumer
