#include "replication/synced/synced_topics.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "metadata/defaults.h"
#include "metadata/topic_traits.h"
#include "ports/dead_letter_topics.h"
#include "replication/logs/hosted_logs.h"
#include "replication/partition/lane_walk.h"

namespace moldau {
namespace {

// Runs `visit` on the lane of each replica of these topics, once its log is attached. `done` runs on any lane.
void visit_replicas(Partitions& partitions, std::set<Uuid> topics, const LaneWalk::Visit& visit,
                    const std::function<void()>& done) {
  const auto filter = [ids = std::make_shared<const std::set<Uuid>>(std::move(topics)), visit](
                          Partition& partition, io::Task next) {
    if (!ids->contains(partition.identity().id.topic_id)) return next();
    partition.when_back(
        [&partition, visit, next = std::move(next)]() mutable { visit(partition, std::move(next)); });
  };
  const auto lanes_left = std::make_shared<std::atomic<size_t>>(partitions.lanes());
  for (size_t i = 0; i < partitions.lanes(); ++i)
    LaneWalk::start(partitions.lane(i), filter, [lanes_left, done] {
      if (--*lanes_left == 0) done();
    });
}

// Unlike a LaneWalk, this keeps its place in each replica's order of metadata changes.
void set_flush_messages(PartitionLane& lane, const std::map<Uuid, int64_t>& by_topic) {
  lane.for_each([&](const std::shared_ptr<Partition>& partition) {
    const auto setting = by_topic.find(partition->identity().id.topic_id);
    if (setting == by_topic.end()) return;
    partition->when_back([partition, messages = setting->second] {
      if (!partition->has_log()) return;
      TopicOptions options = partition->options();
      options.log.flush_messages = messages;
      partition->set_options(options);
    });
  });
}

void set_flush_messages(Partitions& partitions, const std::map<Uuid, int64_t>& by_topic) {
  if (by_topic.empty()) return;
  for (size_t i = 0; i < partitions.lanes(); ++i) {
    PartitionLane& lane = partitions.lane(i);
    lane.lane().run([&lane, by_topic] { set_flush_messages(lane, by_topic); });
  }
}

// A share group forgets a job once its dead letter is acknowledged.
bool keeps_dead_letters(const ClusterImage& image, std::string_view topic) {
  return accepts_dead_letters(image, topic) && !image.config(ConfigType::kTopic, topic, "flush.messages");
}

}  // namespace

SyncedTopics::SyncedTopics(Parts parts, const Uuid& incarnation, SyncedFile stored)
    : p_(std::move(parts)),
      incarnation_(incarnation),
      stored_(std::move(stored)),
      listed_(stored_.topics),
      held_(stored_.topics) {}

TopicOptions SyncedTopics::options_of(const ClusterImage& image, std::string_view topic) const {
  TopicOptions options = p_.configured(image, topic);
  if (const TopicImage* known = image.topic(topic); known && held_.contains(known->id))
    options.log.flush_messages = 1;
  return options;
}

void SyncedTopics::begin_image(std::shared_ptr<const ClusterImage> image, const ClusterDelta& delta) {
  image_ = std::move(image);
  applying_ = true;
  const bool had_synced_data = !synced_data_.empty();
  changed_ |= delta.brokers.contains(p_.self);
  bool all = false;
  for (const ConfigResource& resource : delta.configs) {
    all |= bears_on_brokers(resource);
    if (const TopicImage* topic = image_->topic(resource.name)) review_topic(topic->id);
  }
  for (const auto& [id, change] : delta.topics)
    if (change.kind != TopicChange::Kind::kChanged) review_topic(id);
  if (all) image_->topics().for_each([this](const Uuid& id, const TopicImage&) { review_topic(id); });
  if (had_synced_data || !synced_data_.empty()) review_coordinator_topics();
}

void SyncedTopics::end_image() {
  applying_ = false;
  advance();
}

void SyncedTopics::set_incarnation(const Uuid& incarnation) {
  incarnation_ = incarnation;
  changed_ = true;
  advance();
}

void SyncedTopics::review_topic(const Uuid& id) {
  const TopicImage* topic = image_->topic(id);
  synced_data_.erase(id);
  const bool is_asked = topic && p_.configured(*image_, topic->name).log.flush_messages <= 1;
  if (is_asked || (topic && (follows_data(topic->name) || keeps_dead_letters(*image_, topic->name)))) {
    if (is_asked && !topic_traits(topic->name).is_system) synced_data_.insert(id);
    changed_ |= configured_.insert(id).second;
    held_.insert(id);
  } else {
    changed_ |= configured_.erase(id) > 0;
  }
}

bool SyncedTopics::follows_data(std::string_view topic) const {
  return topic_traits(topic).follows_data && !synced_data_.empty() &&
         !image_->config(ConfigType::kTopic, topic, "flush.messages");
}

// The image has not changed their configuration, so nobody else tells their replicas.
void SyncedTopics::review_coordinator_topics() {
  std::map<Uuid, int64_t> settings;
  for (const TopicTraits& traits : kSystemTopics) {
    const TopicImage* topic = image_->topic(traits.name);
    if (!topic || !traits.follows_data) continue;
    const bool was_held = held_.contains(topic->id);
    review_topic(topic->id);
    if (!was_held && held_.contains(topic->id)) settings[topic->id] = 1;
  }
  set_flush_messages(p_.partitions, settings);
}

// The replicas in an offline directory cannot be flushed.
SyncedFile SyncedTopics::wanted_file() const {
  const BrokerRegistration* own = image_->broker(p_.self);
  if (!own || own->incarnation != incarnation_ || p_.directories.offline() > 0) return {};
  return {{incarnation_}, own->epoch, configured_};
}

// Removals go first and alone, so that they wait for no flush.
void SyncedTopics::advance() {
  if (busy_ || applying_ || stopped_ || !std::exchange(changed_, false)) return;
  release_unlisted();
  SyncedFile wanted = wanted_file();
  const bool is_current = listed_ == wanted.topics && (listed_.empty() || stored_ == wanted);
  if (is_current || p_.directories.failed(0)) return;
  busy_ = true;
  if (!std::ranges::includes(wanted.topics, listed_)) {
    std::erase_if(wanted.topics, [this](const Uuid& id) { return !listed_.contains(id); });
    return store(std::move(wanted));
  }
  std::erase_if(wanted.topics, [this](const Uuid& id) { return listed_.contains(id); });
  flush_then_store(std::move(wanted.topics));
}

void SyncedTopics::release_unlisted() {
  std::map<Uuid, int64_t> settings;
  std::erase_if(held_, [&](const Uuid& id) {
    if (configured_.contains(id) || listed_.contains(id)) return false;
    if (const TopicImage* topic = image_->topic(id))
      settings[id] = p_.configured(*image_, topic->name).log.flush_messages;
    return true;
  });
  set_flush_messages(p_.partitions, settings);
}

void SyncedTopics::flush_then_store(std::set<Uuid> added) {
  const auto failed = std::make_shared<std::atomic<bool>>(false);
  const auto flush = [failed](Partition& partition, io::Task next) {
    if (!partition.has_log() || partition.options().log.flush_messages > 1) *failed = true;
    if (*failed || partition.log().unflushed() == 0 || is_planted(PlantedBug::kListsUnflushedTopic))
      return next();
    partition.sync([failed, next = std::move(next)](const Status& flushed) mutable {
      if (!flushed) *failed = true;
      next();
    });
  };
  const auto flushed = [this, watch = lifetime_.watch(), failed, added] {
    if (!watch.alive() || stopped_) return;
    if (*failed || p_.directories.failed(0)) return end_round(false);
    SyncedFile content = wanted_file();
    std::erase_if(content.topics,
                  [&](const Uuid& id) { return !listed_.contains(id) && !added.contains(id); });
    store(std::move(content));
  };
  visit_replicas(p_.partitions, std::move(added), flush, [&lane = p_.lane, flushed] { lane.post(flushed); });
}

void SyncedTopics::store(SyncedFile content) {
  ASSERT(std::ranges::includes(held_, content.topics), "synced while listed");
  const bool removes = !std::ranges::includes(content.topics, listed_);
  listed_.insert(content.topics.begin(), content.topics.end());
  std::vector<std::string> roots(p_.directories.roots());
  for (size_t i = 0; i < roots.size(); ++i) roots[i] = p_.directories.root(i).root();
  auto write = [&files = p_.directories.root(0).files(), roots = std::move(roots),
                content = std::move(content), removes]() -> io::IoResult<SyncedFile> {
    if (removes && is_planted(PlantedBug::kKeepsUnsyncedTopicListed)) return content;
    TRY(store_synced_file(files, roots, content));
    return content;
  };
  p_.directories.pool(0).call(
      p_.lane, std::move(write), lifetime_.guard([this](io::IoResult<SyncedFile> written) {
        if (!written) {
          p_.logger.limited(io::Level::kWarn, "log", written.error().message + "; will keep trying");
          stored_ = {};
          return end_round(false);
        }
        stored_ = std::move(*written);
        listed_ = stored_.topics;
        end_round(true);
      }));
}

void SyncedTopics::end_round(bool succeeded) {
  retry_ = p_.lane.after(from_ms(succeeded ? 0 : kRetryAfterShortageMs), [this] {
    busy_ = false;
    changed_ = true;
    advance();
  });
}

}  // namespace moldau
