// Assignment: partitions that are new to this broker.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "metadata/safety_version.h"
#include "replication/driver/assignment_step.h"

namespace moldau {
namespace {

constexpr Duration kRetryAfter = std::chrono::seconds(10);

bool all_nodes_compare_logs(const ClusterImage& image, const TopicPartition& id) {
  const PartitionRegistration* partition = image.partition(id);
  bool all = partition && std::ranges::all_of(partition->replicas.raw(), [&](int32_t replica) {
               return !image.broker(BrokerId(replica)) || has_safety_version(image, BrokerId(replica));
             });
  image.controllers().for_each([&](BrokerId, const ControllerRegistration& controller) {
    all &= has_safety_version(controller.features);
  });
  return all;
}

}  // namespace

void Assignment::add_new(const std::shared_ptr<Step>& step) {
  for (const TopicPartition& id : std::vector(offline_.begin(), offline_.end())) {
    if (is_ours(*step->image, id)) {
      if (!background_.root_of(id)) add_one(step, *step->image->topic(id.topic_id), id.partition);
    } else
      set_offline(id, false);
  }
  const auto add_missing = [&](const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& partition) {
      const TopicPartition id{topic.id, index};
      if (!partition.replicas.contains(p_.self) || hosted_.contains(id) || offline_.contains(id) ||
          lost_.contains(id))
        return;
      if (!background_.root_of(id) || (partition.leader == p_.self && !take_from_background(step, id)))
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
  if (const auto busy = busy_.find({topic.name, partition}); busy != busy_.end()) {  // A7
    busy->second.awaited = true;
    return set_offline(id, true);
  }
  LogOpen how;
  how.options = options_of(step->image, topic.name).log;
  how.now_ms = p_.lane.clock().wall_ms();
  how.jitter_seed = p_.random.next();
  Hosted hosted{.place = {}, .topic = topic.name, .lane = p_.partitions.lane_of(id)};
  bool replaces = false;  // the log of a former topic, which the checkpoints tell of
  std::optional<size_t> vacated;
  if (const auto found = found_.current.find(std::pair(topic.name, partition));
      found != found_.current.end()) {
    const auto& [root, log] = found->second;
    if (log.topic_id == topic.id) {
      hosted.place = {root, log.name};
      return load(step, id, std::move(hosted), std::move(how));
    }
    remover_.dispose(*step->image, root, log,
                     log.topic_id ? "belongs to a topic that is no longer in the metadata"
                                  : "has no topic id in partition.metadata");
    replaces = log.topic_id.has_value();
    vacated = root;
    found_.current.erase(found);
  }
  if (first_ && p_.directories.missing() > 0) return lose(id);
  if (first_ && promote_future(step, id, hosted, how)) return;
  std::vector<size_t> planned;
  for (size_t root = 0; root < p_.directories.roots(); ++root)
    planned.push_back(step->creations[root].size() + background_.queued(root));
  size_t root = p_.directories.root_of(registration.directory_of(p_.self))
                    .value_or(p_.directories.emptiest_root(planned));
  if (const auto preferred = preferred_.find({topic.name, partition});
      preferred != preferred_.end() && !p_.directories.failed(preferred->second))
    root = preferred->second;
  // Only there does the creation wait for the rename. Elsewhere a crash could leave two directories of one name.
  if (vacated && !p_.directories.failed(*vacated) && !p_.directories.failed(root)) root = *vacated;
  if (p_.directories.failed(root)) return lose(id);
  hosted.place = {root, partition_directory_name(topic.name, partition)};
  if (first_ && !replaces) losses_.check(id, hosted, std::nullopt);
  // A member had a log, and the leader may have counted records in it that no checkpoint knows as committed.
  if (first_ && registration.slack > 0 && registration.is_clean_member(p_.self)) losses_.suspect(id, hosted);
  if (how.options.tiered && !p_.partitions.lane(hosted.lane).host()->remote_logs) {
    if (!offline_.contains(id))
      p_.logger.limited(io::Level::kError, "tiered",
                        hosted.place.name +
                            " is offline: its topic is tiered, but this broker has no remote store. Set "
                            "remote.log.storage.system.enable=true and restart, or move the replica");
    return set_offline(id, true);
  }
  Creation creation{id, std::move(hosted), std::move(how)};
  if (first_ || registration.leader == p_.self)
    step->creations[root].push_back(std::move(creation));
  else
    background_.add(std::move(creation));
}

void Assignment::load(const std::shared_ptr<Step>& step, const TopicPartition& id, Hosted hosted,
                      LogOpen how) {
  const std::pair key(hosted.topic, id.partition);
  const auto& [root, found] = found_.current.at(key);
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
          // Where logs are not compared, a last leader that lacks only unflushed records is still the best guess.
          if (all_nodes_compare_logs(*image_, id) ||
              checkpoints_.find(hosted.place.root, CheckpointKind::kRecoveryPoint, key) > (*log)->log_end())
            losses_.check(id, hosted, (*log)->log_end());
          if (high_watermark > (*log)->log_end()) log_ends_.note_shortfall(id, high_watermark);
          found_.current.erase(key);
          return host(step, id, std::move(hosted), std::move(*log), high_watermark);
        }
        if (!closing_ && p_.directories.may_heal(hosted.place.root)) {
          p_.logger.limited(io::Level::kWarn, "log", log.error().message + "; will try again");
          return load_retries_.add(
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
    ++busy_[keys.emplace_back(c.hosted.topic, c.id.partition)].users;
    if (const auto loss = losses_.unreported().find(c.id);
        loss != losses_.unreported().end() && loss->second.root == root)
      lost[keys.back()] = loss->second.committed;
  }
  ++step->pending;
  checkpoints_.forget(root, keys, lost,
                      [this, step, root, creations = std::move(creations)](Status forgotten) mutable {
                        for (Creation& creation : creations) {
                          if (forgotten) {
                            create(step, std::move(creation));
                          } else {
                            not_created(root, creation.id, forgotten.error());
                            release({creation.hosted.topic, creation.id.partition});
                          }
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
        const LogName name(hosted.topic, id.partition);
        if (log && !p_.directories.failed(root)) {
          const Offset start = (*log)->log_start();
          // No change of the metadata names a log that is created late, so nothing else would report its directory.
          const bool late = !step->next || offline_.contains(id);
          ++step->pending;  // the name is released before the step ends
          host(step, id, std::move(hosted), std::move(*log), start);
          if (late && p_.on_directory_changed) p_.on_directory_changed(*image_, id);
          release(name);
          return step->finish_one();
        }
        if (log)
          create_elsewhere(id);  // the directory has failed meanwhile
        else
          not_created(root, id, log.error());
        if (!is_ours(*image_, id)) {  // it went meanwhile
          lost_.erase(id);
          set_offline(id, false);
        }
        release(name);
        step->finish_one();
      });
}

void Assignment::create_in_background(Creation creation, io::Task done) {
  const size_t root = creation.hosted.place.root;
  creation.how.options = options_of(image_, creation.hosted.topic).log;  // may be others since
  auto step = std::make_shared<Step>();
  step->creations.resize(p_.directories.roots());
  step->creations[root].push_back(std::move(creation));
  step->begin([this, &running = *step, done = std::move(done)]() mutable {
    start_following(running);
    if (!closing_ && !offline_.empty()) retry_later();
    done();
  });
  create_all(step, root);
  step->finish_one();
}

// It isn't created in the background any more. True: it is being created just now; the step waits for that.
bool Assignment::take_from_background(const std::shared_ptr<Step>& step, const TopicPartition& id) {
  if (background_.cancel(id, [step] { step->finish_one(); })) return false;
  ++step->pending;
  return true;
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
  if (full) on_root_full(root);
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
    return set_deleted_aside(step, {hosted.topic, id.partition}, std::move(log));
  offline_.erase(id);
  preferred_.erase({hosted.topic, id.partition});
  PartitionLane& lane = p_.partitions.lane(hosted.lane);
  std::string topic = hosted.topic;
  TopicOptions topic_options = options_of(image_, topic);
  log->update_options(topic_options.log);  // they may have changed meanwhile
  // The files name offsets that the log doesn't have: it has lost them, or a crash came between a truncation and its checkpoint.
  const bool holds_appends = std::ranges::any_of(Checkpoints::kKinds, [&](CheckpointKind kind) {
    return checkpoints_.find(hosted.place.root, kind, {topic, id.partition}) > log->log_end();
  });
  checkpoint_after_step_ |= holds_appends && first_;
  hosted_.emplace(id, std::move(hosted));  // first: on this lane the step may end within the call
  lane.lane().run([this, step, &lane, identity = Partition::Identity{id, std::move(topic)},
                   options = std::move(topic_options), log = std::move(log),
                   part = part_of(*image_, id, *image_->partition(id)), high_watermark,
                   holds_appends]() mutable {
    auto partition =
        std::make_shared<Partition>(lane.host(), std::move(identity), std::move(options), std::move(log));
    lane.add(partition);
    if (holds_appends) partition->checkpoint().hold_appends();
    take_part(step, lane, partition, std::move(part), high_watermark);
  });
}

}  // namespace moldau
