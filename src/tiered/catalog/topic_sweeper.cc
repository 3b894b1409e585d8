#include "tiered/catalog/topic_sweeper.h"

#include <fmt/format.h>

#include "base/history_number.h"
#include "metadata/backup/topic_restore.h"
#include "metadata/deleted_topics.h"
#include "protocol/messages/alter_partition.h"
#include "tiered/object_layout.h"
#include "tiered/restore/driver/note_writer.h"

namespace moldau::tiered {

TopicSweeper::TopicSweeper(const CatalogParts& parts, const MetadataTopic& topic, CatalogTables& tables,
                           ports::ObjectStore& store, std::function<void()> on_known)
    : parts_(parts),
      topic_(topic),
      tables_(tables),
      store_(store),
      on_known_(std::move(on_known)),
      alarm_(parts, [this] { run(); }) {}

void TopicSweeper::on_image() {
  const ClusterImage& image = topic_.image();
  const ClusterImage before = std::exchange(scanned_, image);
  if (image.topic_ids().same_as(before.topic_ids()) && image.configs().same_as(before.configs()) &&
      image.epoch() == before.epoch())
    return;
  std::erase_if(removals_, [&](const auto& entry) {
    return image.topic(entry.first) || find_kept_topic(image, entry.first);
  });
  std::vector<Uuid> ids = topic_.tiered_topics();
  for (const auto& [id, known] : known_) ids.push_back(id);
  for (const Uuid& id : ids) {
    const TopicImage* topic = image.topic(id);
    topic ? remember(*topic) : begin(id);
  }
  if (!removals_.empty()) alarm_.soon();
}

void TopicSweeper::on_table(const TopicPartition& partition) {
  const TopicImage* topic = topic_.image().topic(partition.topic_id);
  topic ? remember(*topic) : begin(partition.topic_id);
}

void TopicSweeper::remember(const TopicImage& topic) {
  const OffsetAndEpoch now = topic_.image().end();
  const auto known = known_.find(topic.id);
  if (is_restoring(topic_.image(), topic.name)) {
    if (known == known_.end()) return;
    known_.erase(known);  // cancelling a restore must leave its source
  } else {
    if (known != known_.end() && history_number(known->second.seen_at.epoch) >= history_number(now.epoch))
      return;
    known_[topic.id] = {topic.name, now};
  }
  on_known_();
}

bool TopicSweeper::has_vanished(const Uuid& id) const {
  const auto known = known_.find(id);
  if (known == known_.end()) return false;
  const OffsetAndEpoch then = known->second.seen_at, now = topic_.image().end();
  return now.offset > then.offset && now.epoch >= then.epoch &&
         history_number(now.epoch) == history_number(then.epoch);
}

void TopicSweeper::begin(const Uuid& id) {
  if (removals_.contains(id) || find_kept_topic(topic_.image(), id)) return;
  Removal& removal = removals_[id];
  removal.began = parts_.now();
  pause(removal, {});
}

void TopicSweeper::pause(Removal& removal, Duration delay) {
  removal.busy = false;
  removal.due = parts_.now() + delay;
  alarm_.soon();
}

void TopicSweeper::run() {
  constexpr int kAtOnce = 8;
  auto busy = std::ranges::count_if(removals_, [](const auto& entry) { return entry.second.busy; });
  for (auto at = removals_.begin(); at != removals_.end() && busy < kAtOnce;) {
    const Uuid id = at->first;
    Removal& removal = (at++)->second;
    if (removal.busy) continue;
    if (removal.due > parts_.now()) {
      alarm_.at(removal.due);
      continue;
    }
    step(id, removal);
    if (removals_.contains(id) && removals_[id].busy) ++busy;
  }
}

// `age`: of the removal.
TopicSweeper::Remains TopicSweeper::remains_of(const Uuid& id, Duration age) const {
  constexpr size_t kMaxMarks = 2000;
  Remains left;
  size_t taken = 0;
  tables_.state().tables().for_each_from(
      TopicPartition{id, PartitionId(0)}, [&](const TopicPartition& partition, const NamedTable& named) {
        if (partition.topic_id != id) return false;
        left.name = named.topic;
        // Other brokers wait two intervals for the shard's leader. It never marks if it is Apache Kafka, or lacks the proof.
        const bool is_mine = tables_.is_loaded(partition) &&
                             (topic_.leaders()[*topic_.shard_of(partition)].id == parts_.self ||
                              age > 2 * parts_.options.task_interval);
        named.table.for_each([&](const RemoteSegment& segment) {
          if (segment.state == SegmentState::kDeleteStarted) return;
          ++left.unmarked;
          if (!is_mine || taken == kMaxMarks) return;
          ++taken;
          if (left.marks.empty() || left.marks.back().first.id != partition)
            left.marks.emplace_back().first = {left.name, partition};
          left.marks.back().second.emplace_back(segment).state = SegmentState::kDeleteStarted;
        });
        return true;
      });
  return left;
}

void TopicSweeper::step(const Uuid& id, Removal& removal) {
  const Duration age = parts_.now() - removal.began;
  auto [name, unmarked, marks] = remains_of(id, age);
  const bool is_late = age > parts_.late_write_window();
  if (!has_vanished(id)) {
    const auto known = known_.find(id);
    const bool image_lags = known != known_.end() && history_number(known->second.seen_at.epoch) >=
                                                         history_number(topic_.image().epoch());
    if (!is_late || image_lags) return pause(removal, parts_.options.task_interval);
    if (unmarked > 0)
      parts_.runtime.logger().warn(
          "tiered",
          fmt::format("keeping {} remote segments under {}: the topic does not exist, but nothing proves "
                      "that it was deleted. Bring it back with `moldau topic restore`, or delete the objects",
                      unmarked, topic_key_prefix(parts_.options.key_prefix, name, id)));
    removals_.erase(id);
    if (known_.erase(id) > 0) on_known_();
    return;
  }
  if (!marks.empty())
    return confirm(id, removal,
                   [this, &removal, marks = std::move(marks)]() mutable { mark(removal, std::move(marks)); });
  const bool is_last = is_late && name.empty() && (tables_.are_all_loaded() || topic_.leaders().empty());
  if (removal.has_removed_notes && !is_last) return pause(removal, parts_.options.task_interval);
  confirm(id, removal, [this, id, &removal, is_last] { remove_notes(id, removal, is_last); });
}

// AlterPartition is the only request that a broker may always send and that finds a topic by its id. No topic has partition -1, so
// nothing changes.
void TopicSweeper::confirm(const Uuid& id, Removal& removal, io::Task next) {
  const BrokerRegistration* self = topic_.image().broker(parts_.self);
  if (!self) return pause(removal, parts_.sweep_pause());
  ports::Kept<protocol::AlterPartitionRequest> request;
  request.message.broker_id = parts_.self.value;
  request.message.broker_epoch = self->epoch.value;
  auto& topic = request.message.topics.emplace_back();
  topic.topic_id = id;
  topic.partitions.emplace_back().partition_index = -1;
  removal.busy = true;
  parts_.controller.submit(
      {.lane = &parts_.runtime.tier_lane(), .version = protocol::AlterPartitionRequest::kVersions.last},
      std::move(request),
      removal.lifetime.guard([this, id, &removal, next = std::move(next)](
                                 const Result<ports::Kept<protocol::AlterPartitionResponse>>& reply) mutable {
        if (reply && protocol::has_error(reply->message, ErrorCode::kUnknownTopicId) && has_vanished(id))
          return next();
        pause(removal, parts_.sweep_pause());
      }));
}

void TopicSweeper::mark(Removal& removal, Marks marks) {
  const auto waiting = std::make_shared<size_t>(marks.size());
  for (auto& [partition, segments] : marks)
    tables_.write(partition, std::move(segments),
                  removal.lifetime.guard([this, &removal, waiting](const Status& status) {
                    if (--*waiting == 0) pause(removal, status ? Duration() : parts_.sweep_pause());
                  }));
}

void TopicSweeper::remove_notes(const Uuid& id, Removal& removal, bool is_last) {
  removal.call = remove_topic_notes(store_, parts_.options.key_prefix, known_[id].name, id,
                                    [this, id, &removal, is_last](const ports::StoreStatus& status) {
                                      removal.has_removed_notes = status.has_value();
                                      pause(removal, parts_.options.task_interval);
                                      if (!status || !is_last) return;
                                      known_.erase(id);
                                      on_known_();
                                      removals_.erase(id);
                                    });
}

}  // namespace moldau::tiered
