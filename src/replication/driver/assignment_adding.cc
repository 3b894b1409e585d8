// Assignment: partitions that are new to this broker.
#include <fmt/format.h>

#include <utility>

#include "replication/driver/assignment_step.h"

namespace moldau {
namespace {

constexpr Duration kRetryAfter = std::chrono::seconds(10);

}  // namespace

void Assignment::add_new(const std::shared_ptr<Step>& step) {
  for (const TopicPartition& id : std::vector(offline_.begin(), offline_.end())) {
    if (is_ours(*step->image, id)) {
      if (!beside_root_of(id)) add_one(step, *step->image->topic(id.topic_id), id.partition);
    } else
      set_offline(id, false);
  }
  const auto add_missing = [&](const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& partition) {
      const TopicPartition id{topic.id, index};
      if (!partition.replicas.contains(p_.self) || hosted_.contains(id) || offline_.contains(id) ||
          lost_.contains(id))
        return;
      if (!beside_root_of(id) || (partition.leader == p_.self && !take_from_beside(step, id)))
        add_one(step, topic, index);
    });
  };
  if (first_) {
    step->image->topics().for_each([&](const Uuid&, const TopicImage& topic) { add_missing(topic); });
  } else {
    for (const auto& [id, change] : step->delta->topics) {
      if (change.kind != TopicChange::Kind::kDeleted) add_missing(*step->image->topic(id));
    }
  }
  for (size_t root = 0; root < step->creations.size(); ++root) create_all(step, root);
}

// Loads the log that was found for it. Only partition.metadata says that it is: a directory without belongs to nobody,
// nothing was ever appended there, or the file is lost; one of another topic that once had this name makes room (A3).
void Assignment::add_one(const std::shared_ptr<Step>& step, const TopicImage& topic, PartitionId partition) {
  const TopicPartition id{topic.id, partition};
  const PartitionRegistration& registration = *topic.partition(partition);
  LogOpen how;
  how.options = options_of(step->image, topic.name).log;
  how.now_ms = p_.lane.clock().wall_ms();
  how.jitter_seed = p_.random.next();
  Hosted hosted{.place = {}, .topic = topic.name, .lane = p_.partitions.lane_of(id)};
  bool replaces = false;  // the log of a former topic, which the checkpoints tell of
  if (const auto found = found_.find(std::pair(topic.name, partition)); found != found_.end()) {
    const auto& [root, log] = found->second;
    if (log.topic_id == topic.id) {
      hosted.place = {root, log.name};
      return load(step, id, std::move(hosted), std::move(how));
    }
    set_stray_aside(root, log.name,
                    log.topic_id ? "belongs to a topic that is no longer in the metadata"
                                 : "has no topic id in partition.metadata");
    replaces = log.topic_id.has_value();
    found_.erase(found);
  }
  if (first_ && p_.directories.missing() > 0) return lose(id);
  if (first_ && promote_future(step, id, hosted, how)) return;
  std::vector<size_t> planned;
  for (size_t root = 0; root < beside_.size(); ++root)
    planned.push_back(step->creations[root].size() + beside_[root].queue.size());
  size_t root = p_.directories.root_of(registration.directory_of(p_.self))
                    .value_or(p_.directories.emptiest_root(planned));
  if (const auto preferred = preferred_.find({topic.name, partition});
      preferred != preferred_.end() && !p_.directories.failed(preferred->second))
    root = preferred->second;
  if (p_.directories.failed(root)) return lose(id);
  hosted.place = {root, partition_directory_name(topic.name, partition)};
  if (first_ && !replaces) check_complete(id, hosted, std::nullopt);
  // A member had a log, and the leader may have counted records in it that no checkpoint knows as committed.
  if (first_ && registration.slack > 0 && registration.is_clean_member(p_.self)) {
    incomplete_.insert(id);
    unreported_.try_emplace(id, Loss{root, topic.name, Offset(1)});
  }
  Creation creation{id, std::move(hosted), std::move(how)};
  if (first_ || registration.leader == p_.self)
    step->creations[root].push_back(std::move(creation));
  else
    beside_[root].queue.emplace(id, std::move(creation));
}

// `log_end`: none if there is no log. What wasn't flushed may go with the power, and the controller knows that of an unclean stop.
void Assignment::check_complete(const TopicPartition& id, const Hosted& hosted,
                                std::optional<Offset> log_end) {
  const auto known = [&](CheckpointKind kind) {
    const OffsetCheckpoint& offsets = checkpoints_.of(hosted.place.root, kind);
    const auto at = offsets.find(std::pair(hosted.topic, id.partition));
    return at == offsets.end() ? Offset(0) : at->second;
  };
  Offset had = known(CheckpointKind::kHighWatermark);
  if (log_end) had = std::min(had, known(CheckpointKind::kRecoveryPoint));
  if (log_end.value_or(Offset(0)) >= had) return;
  incomplete_.insert(id);
  unreported_[id] = {hosted.place.root, hosted.topic, had};
  p_.logger.warn("log",
                 fmt::format("{} had committed records up to offset {}, and its log {}: only another replica "
                             "can restore them",
                             p_.directories.root(hosted.place.root).path_of(hosted.place.name), had.value,
                             log_end ? fmt::format("ends at {}", log_end->value) : "is missing"));
}

void Assignment::load(const std::shared_ptr<Step>& step, const TopicPartition& id, Hosted hosted,
                      LogOpen how) {
  const std::pair key(hosted.topic, id.partition);
  const auto& [root, found] = found_.at(key);
  LogOpen again = how;
  how.progress = [cancelled = loads_cancelled_,
                  tell = loading_.begin(found.name)](const RecoveryProgress& p) mutable {
    tell(p);
    return !cancelled->load();
  };
  ++step->pending;
  p_.directories.load(
      root, found, std::move(how),
      [this, step, id, hosted = std::move(hosted), key,
       again = std::move(again)](Result<std::unique_ptr<Log>> log) mutable {
        loading_.end();
        if (log) {
          const OffsetCheckpoint& known = checkpoints_.of(hosted.place.root, CheckpointKind::kHighWatermark);
          const auto at = known.find(key);
          const Offset high_watermark = at == known.end() ? (*log)->log_start() : at->second;
          check_complete(id, hosted, (*log)->log_end());
          found_.erase(key);
          return host(step, id, std::move(hosted), std::move(*log), high_watermark);
        }
        if (!closing_ && p_.directories.shortage(hosted.place.root) == Shortage::kDescriptors) {
          p_.logger.limited(io::Level::kWarn, "log", log.error().message + "; will try again");
          return retries_.add(
              [this, step, id, hosted, again] {
                load(step, id, hosted, again);
                step->finish_one();
              },
              kRetryAfterShortageMs);
        }
        if (!closing_) {
          lose(id);
          fail_root(hosted.place.root, log.error());
        }
        step->finish_one();
      });
}

void Assignment::create_all(const std::shared_ptr<Step>& step, size_t root) {
  auto creations = std::exchange(step->creations[root], {});
  if (creations.empty()) return;
  std::vector<Checkpoints::Key> keys;
  OffsetCheckpoint lost;
  for (const Creation& c : creations) {
    keys.emplace_back(c.hosted.topic, c.id.partition);
    if (const auto loss = unreported_.find(c.id); loss != unreported_.end() && loss->second.root == root)
      lost[keys.back()] = loss->second.committed;
  }
  ++step->pending;
  checkpoints_.forget(root, keys, lost,
                      [this, step, root, creations = std::move(creations)](Status forgotten) mutable {
                        for (Creation& creation : creations) {
                          if (forgotten)
                            create(step, std::move(creation));
                          else
                            not_created(root, creation.id, forgotten.error());
                        }
                        step->finish_one();
                      });
}

void Assignment::create(const std::shared_ptr<Step>& step, Creation creation) {
  const TopicPartition id = creation.id;
  const size_t root = creation.hosted.place.root;
  std::string topic = creation.hosted.topic;
  ++step->pending;
  p_.directories.create(
      root, std::move(topic), id.partition, id.topic_id, std::move(creation.how),
      [this, step, id, root, hosted = std::move(creation.hosted)](Result<std::unique_ptr<Log>> log) mutable {
        if (log && !p_.directories.failed(root)) {
          const Offset start = (*log)->log_start();
          return host(step, id, std::move(hosted), std::move(*log), start);
        }
        if (log)
          create_elsewhere(id);  // the directory has failed meanwhile
        else
          not_created(root, id, log.error());
        step->finish_one();
      });
}

void Assignment::not_created(size_t root, const TopicPartition& id, const Error& error) {
  if (!p_.directories.may_heal(root)) {
    fail_root(root, error);
    return create_elsewhere(id);
  }
  const bool full = p_.directories.shortage(root) == Shortage::kDiskSpace;
  p_.logger.limited(
      io::Level::kError, "log",
      fmt::format("the partition is offline until {}: {}",
                  full ? "disk space is freed" : "file descriptors are available", error.message));
  set_offline(id, true);
  if (full) fail_if_full_for_long(root, id, error);
  retry_soon_ |= !full;
}

// Its directory has failed before anything was written: another one will do, unless the metadata log names this one.
void Assignment::create_elsewhere(const TopicPartition& id) {
  const PartitionRegistration* partition = image_->partition(id);
  if (partition && p_.directories.root_of(partition->directory_of(p_.self))) return lose(id);
  elsewhere_ = true;
  set_offline(id, true);
  if (!stepping_) retry_later();
}

void Assignment::set_offline(const TopicPartition& id, bool offline) {
  if (offline)
    offline_.insert(id);
  else
    offline_.erase(id);
  PartitionLane& lane = p_.partitions.lane(p_.partitions.lane_of(id));
  lane.lane().run([&lane, id, offline] { lane.set_offline(id, offline); });
}

void Assignment::retry_later() {
  const Duration delay = retry_soon_ ? from_ms(kRetryAfterShortageMs) : kRetryAfter;
  retry_timer_ = p_.lane.after(elsewhere_ ? Duration() : delay, [this] {
    if (stepping_ || closing_ || offline_.empty()) return;  // a step's end looks again
    elsewhere_ = retry_soon_ = false;
    auto step = std::make_shared<Step>();
    step->image = image_;
    step->delta = std::make_shared<const ClusterDelta>();
    run(step);
  });
}

void Assignment::host(const std::shared_ptr<Step>& step, const TopicPartition& id, Hosted hosted,
                      std::unique_ptr<Log> log, Offset high_watermark) {
  if (p_.directories.failed(hosted.place.root)) {  // meanwhile
    lose(id);
    return step->finish_one();
  }
  if (!is_ours(*image_, id))  // it went while its log was created
    return set_deleted_aside(step, std::move(log));
  offline_.erase(id);
  preferred_.erase({hosted.topic, id.partition});
  PartitionLane& lane = p_.partitions.lane(hosted.lane);
  std::string topic = hosted.topic;
  TopicOptions topic_options = options_of(image_, topic);
  log->update_options(topic_options.log);  // they may have changed meanwhile
  const bool holds_appends = checkpoints_exceed(hosted, id.partition, *log);
  checkpoint_after_step_ |= holds_appends && first_;
  hosted_.emplace(id, std::move(hosted));  // first: on this lane the step may end within the call
  lane.lane().run([this, step, &lane, identity = Partition::Identity{id, std::move(topic)},
                   options = std::move(topic_options), log = std::move(log),
                   part = part_of(*image_, id, *image_->partition(id)), high_watermark,
                   holds_appends]() mutable {
    auto partition =
        std::make_shared<Partition>(lane.host(), std::move(identity), std::move(options), std::move(log));
    lane.add(partition);
    if (holds_appends) partition->hold_appends_until_checkpoint();
    take_part(step, lane, partition, std::move(part), high_watermark);
  });
}

}  // namespace moldau
