#include "coordinator/group/consumer/cluster_view.h"

#include <utility>

namespace moldau::consumer {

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
  return options_.session_timeout_ms(*image_, "consumer", group);
}

int32_t ClusterView::heartbeat_interval_ms(std::string_view group) const {
  return options_.heartbeat_interval_ms(*image_, "consumer", group);
}

int32_t ClusterView::assignment_interval_ms(std::string_view group) const {
  return options_.assignment_interval_ms(*image_, "consumer", group);
}

// Members may have chosen an assignor that only their previous coordinator had.
const assignor::NamedAssignor& ClusterView::assignor_of(const ConsumerGroup& group) const {
  const assignor::NamedAssignor* preferred = options_.assignor_named(group.preferred_assignor());
  return preferred ? *preferred : *options_.assignors.front();
}

}  // namespace moldau::consumer
