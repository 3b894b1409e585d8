#include "tiered/upload/driver/led_partitions.h"

#include <algorithm>

#include "config/value.h"
#include "metadata/backup/lost_tiering.h"
#include "metadata/backup/topic_restore.h"
#include "metadata/topic_names.h"
#include "tiered/upload/driver/led_partition.h"

namespace moldau::tiered {

LedPartitions::LedPartitions(const Parts& parts)
    : partitions_(parts.partitions), context_{parts.runtime, parts.store, parts.catalog,
                                              parts.options, parts.self,  parts.cluster_id} {
  context_.catalog.subscribe(
      lifetime_.guard([this](const TopicPartition& id, const SegmentTable& before, const SegmentTable& now) {
        if (const auto led = led_.find(id); led != led_.end()) led->second->on_table(before, now);
        context_.lane.post(lifetime_.guard([this, id] { wake(id); }));  // which may call the catalog
      }));
}

LedPartitions::~LedPartitions() {
  // Freed slots then post no task.
  context_.upload_slots.set_limit(0);
  context_.note_slots.set_limit(0);
}

void LedPartitions::set_limits(const config::TierLimits& limits) {
  constexpr int64_t kMinBytesPerSecond = 256
                                         << 10;  // of one upload: S3 closes a connection that pauses for long
  context_.upload_slots.set_limit(static_cast<int>(std::clamp<int64_t>(
      limits.copy_bytes_per_second / kMinBytesPerSecond, 1, std::max(limits.uploads, 1))));
  context_.note_slots.set_limit(limits.uploads);
  context_.quota.set_rate(limits.copy_bytes_per_second);
}

void LedPartitions::apply(std::shared_ptr<const ClusterImage> image, const ClusterDelta& delta) {
  context_.image = std::move(image);
  for (const auto& [id, change] : delta.topics) {
    const TopicImage* before = delta.before->topic(id);
    const TopicImage* now = context_.image->topic(id);
    if (!now) context_.counters.erase(change.name);
    if (!before || !now || before->partitions.size() != now->partitions.size())
      wake_topic(now ? now : before);
    else
      for (const PartitionId partition : change.partitions) wake({id, partition});
  }
  for (const ConfigResource& resource : delta.configs)
    if (resource.type == ConfigType::kTopic) wake_topic(context_.image->topic(resource.name));
}

void LedPartitions::wake_topic(const TopicImage* topic) {
  if (!topic) return;
  topic->partitions.for_each([&](PartitionId partition, const PartitionRegistration& /*state*/) {
    wake({topic->id, partition});
  });
}

bool LedPartitions::has_remote_part(const TopicImage& topic, const TopicPartition& id) const {
  const std::string* enabled =
      context_.image->config(ConfigType::kTopic, topic.name, "remote.storage.enable");
  if (enabled && config::parse_boolean(*enabled) == true) return true;
  const std::optional<SegmentTable> table = context_.catalog.table(id);
  // While cleanup is paused, every log keeps a start offset below its first segment until the catalog has been asked.
  if (cleanup_paused_ && context_.image->topic(kRemoteLogMetadataTopic)) return true;
  return (table && !table->empty()) || may_have_lost_tiering(*context_.image, topic.name) ||
         may_have_been_tiered(*context_.image, topic.name);
}

void LedPartitions::wake(const TopicPartition& id) {
  const PartitionRegistration* partition = context_.image ? context_.image->partition(id) : nullptr;
  const bool leads = partition && partition->leader == context_.self;
  if (const auto led = led_.find(id); led != led_.end()) {
    if (leads && led->second->epoch() == partition->leader_epoch) return led->second->wake();
    led->second->cancel_upload();
    led_.erase(led);
  }
  if (!leads) return;
  const TopicImage& topic = *context_.image->topic(id.topic_id);
  if (!has_remote_part(topic, id) || is_restoring(*context_.image, topic.name)) return;
  LeaderLog log(context_.lane, partitions_, {topic.name, id}, partition->leader_epoch);
  led_.emplace(id, std::make_unique<LedPartition>(context_, std::move(log))).first->second->wake();
}

void LedPartitions::describe(std::function<void(ports::TierStatus)> done) {
  const uint64_t number = ++last_survey_;
  surveys_[number] = {std::move(done),
                      {},
                      led_.size(),
                      context_.lane.after(std::chrono::seconds(1), [this, number] { end_survey(number); })};
  if (led_.empty()) return end_survey(number);
  const auto collect = lifetime_.guard([this, number](std::optional<ports::TierPartitionStatus> status) {
    const auto survey = surveys_.find(number);
    if (survey == surveys_.end()) return;
    if (status) survey->second.status.partitions.push_back(*std::move(status));
    if (--survey->second.missing == 0) end_survey(number);
  });
  for (const auto& [id, led] : led_) led->describe(collect);
}

void LedPartitions::end_survey(uint64_t number) {
  Survey survey = std::move(surveys_.extract(number).mapped());
  survey.status.topics = context_.counters;
  survey.done(std::move(survey.status));
}

}  // namespace moldau::tiered
