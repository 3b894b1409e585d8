#include "coordinator/group/consumer/cluster_view.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <utility>

#include "base/java_text.h"
#include "config/value.h"
#include "metadata/cluster_delta.h"

namespace moldau::consumer {
namespace {

// The bytes that hash4j, which Kafka uses, feeds to XXH3: numbers are little-endian, and a string is its UTF-16 units followed by
// their count.
class HashInput {
 public:
  template <class Integer>
  void put(Integer value) {
    for (size_t i = 0; i < sizeof(Integer); ++i)
      bytes_ += static_cast<char>(static_cast<uint64_t>(value) >> (8 * i));
  }
  void put_string(const std::u16string& text) {
    for (const char16_t unit : text) put(unit);
    put(static_cast<int32_t>(text.size()));
  }
  bool empty() const { return bytes_.empty(); }
  int64_t hash() const { return static_cast<int64_t>(XXH3_64bits(bytes_.data(), bytes_.size())); }

 private:
  std::string bytes_;
};

// The bounds may have changed since the value was set. A broker also starts if they contradict each other, which std::clamp forbids.
int32_t bounded(const std::string* configured, const BoundedMs& broker) {
  const auto value = configured ? config::parse_integer(config::trim(*configured)) : std::nullopt;
  if (!value) return broker.value;
  return static_cast<int32_t>(std::min<int64_t>(std::max<int64_t>(*value, broker.min), broker.max));
}

}  // namespace

int64_t topic_hash(const TopicImage& topic, const ClusterImage& image) {
  HashInput input;
  input.put(uint8_t{0});  // the version of this layout
  input.put(topic.id.high);
  input.put(topic.id.low);
  input.put_string(java_chars(topic.name));
  input.put(static_cast<int32_t>(topic.partitions.size()));
  std::vector<std::u16string> racks;
  topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& partition) {
    input.put(index.value);
    racks.clear();
    for (const int32_t replica : partition.replicas.raw())
      if (const BrokerRegistration* broker = image.broker(BrokerId(replica)); broker && broker->rack)
        racks.push_back(java_chars(*broker->rack));
    std::ranges::sort(racks);
    for (const std::u16string& rack : racks) {
      input.put(static_cast<int32_t>(rack.size()));
      input.put_string(rack);
    }
  });
  return input.hash();
}

ClusterView::ClusterView(Options options)
    : options_(std::move(options)), image_(std::make_shared<const ClusterImage>()) {}

void ClusterView::update(std::shared_ptr<const ClusterImage> image, const ClusterDelta& delta) {
  image_ = std::move(image);
  // Topics may have been created while the shard had no coordinator.
  if (last_topic_creation_ < 0) last_topic_creation_ = image_->offset().value;
  for (const auto& [id, change] : delta.topics) {
    topic_hashes_.erase(id);
    if (change.kind == TopicChange::Kind::kCreated) last_topic_creation_ = image_->offset().value;
  }
  if (!delta.topics.empty()) checked_groups_.clear();
}

int64_t ClusterView::metadata_hash(const ConsumerGroup& group) {
  HashInput input;
  group.subscribed_topics().for_each([&](const std::string& name, int32_t /*subscribers*/) {
    const TopicImage* topic = image_->topic(name);
    if (!topic) return;
    const auto [at, is_new] = topic_hashes_.try_emplace(topic->id);
    if (is_new) at->second = topic_hash(*topic, *image_);
    input.put(at->second);
  });
  return input.empty() ? 0 : input.hash();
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
