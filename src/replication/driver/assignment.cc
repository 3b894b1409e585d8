#include "replication/driver/assignment.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/assert.h"
#include "base/history_number.h"
#include "metadata/conflicts/advice.h"
#include "metadata/defaults.h"
#include "metadata/deleted_topics.h"
#include "metadata/peers.h"

namespace moldau {
namespace {

using Retry = LogOpener::Retry;

// A follower depends on its leader's registration, and a leader on those of its followers.
bool depends_on_any(const PartitionRegistration& partition, BrokerId self,
                    const std::set<BrokerId>& brokers) {
  if (partition.leader != self) return brokers.contains(partition.leader);
  return std::ranges::any_of(partition.replicas.raw(),
                             [&](int32_t id) { return id != self.value && brokers.contains(BrokerId(id)); });
}

bool is_rollback(const ClusterDelta& delta, const ClusterImage& after) {
  return delta.before && history_number(delta.before->end().epoch) != history_number(after.end().epoch);
}

bool lists_partition(const ClusterDelta& delta, const TopicPartition& id) {
  const auto change = delta.topics.find(id.topic_id);
  return change != delta.topics.end() && change->second.partitions.contains(id.partition);
}

// Whether has_moldau_rules() may have changed for some partition.
bool changes_the_rules(const ClusterDelta& delta, const ClusterImage& after) {
  const auto is_kafka = [](const auto* node) { return node && !runs_moldau(node->features); };
  return delta.features.contains(std::string(kQuorumAcksFeature)) ||
         std::ranges::any_of(
             delta.brokers,
             [&](BrokerId id) { return is_kafka(delta.before->broker(id)) != is_kafka(after.broker(id)); }) ||
         std::ranges::any_of(delta.controllers, [&](BrokerId id) {
           return delta.before->controllers().size() == 0 || after.controllers().size() == 0 ||
                  is_kafka(delta.before->controllers().find(id)) != is_kafka(after.controllers().find(id));
         });
}

}  // namespace

Assignment::Assignment(Parts parts)
    : replicas_(std::move(parts),
                [this](bool awaited) {
                  if (replicas_.is_closing()) return idle();
                  if (awaited) retry_offline(Retry::kAtOnce);
                }),
      checkpoints_(p_.directories, p_.logger,
                   [this](size_t root, const Error& error) { fail_root(root, error); }),
      writer_({p_.lane, p_.directories, p_.partitions, checkpoints_, table(), verdicts_.unreported(), moves_,
               [this](size_t root) { return unchecked_high_watermarks(root); }, [this] { remover_.hurry(); },
               [this](const TopicPartition& id) {
                 on_no_room(id, {ErrorCode::kKafkaStorageError,
                                 "cannot write the checkpoint files: No space left on device"});
               }}),
      remover_({p_.lane, p_.logger, p_.random, p_.directories, p_.partitions,
                [this](size_t root, const Error& error) { fail_root(root, error); }, p_.unassigned}) {}

// They are the only evidence that a log is gone. The first step looks for missing logs, except for partitions that may be
// in a missing directory.
OffsetCheckpoint Assignment::unchecked_high_watermarks(size_t root) const {
  const OffsetCheckpoint& known = checkpoints_.of(root, CheckpointKind::kHighWatermark);
  if (opener_.is_starting()) return known;
  OffsetCheckpoint unchecked;
  for (const LogState state : {LogState::kLost, LogState::kMissing})
    for (const TopicPartition& id : table().in_state(state)) {
      const TopicImage* topic = replicas_.image().topic(id.topic_id);
      if (const auto at = topic ? known.find({topic->name, id.partition}) : known.end(); at != known.end())
        unchecked.insert(*at);
    }
  return unchecked;
}

std::optional<size_t> Assignment::root_of(const TopicPartition& id) const {
  const LogState state = table().state(id);
  if (state == LogState::kHosted) return moves_.announced_root(id).value_or(table().log(id).place.root);
  const bool is_placed =
      state == LogState::kQueued || (state == LogState::kOpening && !table().log(id).topic.empty());
  return is_placed ? std::optional(table().log(id).place.root) : std::nullopt;
}

std::vector<std::string> Assignment::stuck_replicas() const {
  constexpr size_t kMostNamed = 3;
  std::vector<TopicPartition> ids = table().in_state(LogState::kMissing);
  ids.insert(ids.begin(), roles_.defended().begin(), roles_.defended().end());
  for (const auto& [id, report] : roles_.log_ends().all())
    if (roles_.stands_in_for_absent_disk(id)) ids.push_back(id);
  std::vector<std::string> messages;
  for (const TopicPartition& id : ids | std::views::take(kMostNamed)) {
    const PartitionRegistration* partition = replicas_.assigned(id);
    if (!partition) continue;
    const std::string& topic = table().log(id).topic;
    if (roles_.stands_in_for_absent_disk(id))
      messages.push_back(describe_outdated_log(replicas_.image(), topic, id.partition, p_.self, *partition));
    else if (table().hosted(id))
      messages.push_back(describe_conflict(topic, id.partition, *partition));
    else
      messages.push_back(describe_missing_log(replicas_.image(), topic, id.partition, p_.self, *partition));
  }
  if (ids.size() > kMostNamed)
    messages.push_back(
        fmt::format("broker {} has {} more such replicas", p_.self.value, ids.size() - kMostNamed));
  return messages;
}

// ---- steps

void Assignment::apply(std::shared_ptr<const ClusterImage> image, std::shared_ptr<const ClusterDelta> delta,
                       io::Task done) {
  ASSERT(p_.lane.inside(), "the assignment belongs to the control lane");
  if (replicas_.is_closing()) return;
  Change change{std::move(image), std::move(delta), std::move(done)};
  if (running_)
    waiting_ = std::move(change);
  else
    run(std::move(change));
}

void Assignment::run(Change change) {
  replicas_.set_image(change.image);
  running_ = std::move(change);
  run_phase(Phase::kRemove, {});
}

void Assignment::run_phase(Phase phase, std::vector<Step::Order> orders) {
  const StepHold step = replicas_.begin_step([this, phase](Step& ended) {
    stall_timer_.cancel();
    if (phase == Phase::kCheckpoint || replicas_.is_closing()) return finish(ended);
    run_phase(static_cast<Phase>(std::to_underlying(phase) + 1), std::exchange(ended.orders(), {}));
  });
  step->orders() = std::move(orders);
  const bool first = opener_.is_starting();
  switch (phase) {
    case Phase::kRemove: remove_unassigned(*step); break;
    case Phase::kUpdate: update_changed(*step); break;
    case Phase::kAdd: add_new(*step); break;
    case Phase::kCheckpoint: checkpoint_if_due(*step); break;
  }
  if (!first && step->holds() > 1) watch(step->weak_from_this());
}

// A7
void Assignment::watch(const std::weak_ptr<Step>& step) {
  stall_timer_ = p_.lane.after(kStalledAfter, [this, step] {
    const auto running = step.lock();
    if (!running) return;
    if (running->take_progress()) return watch(running);
    p_.logger.limited(
        io::Level::kWarn, "log",
        fmt::format("a disk or a lane is stalled: applying the metadata goes on without {} partitions",
                    running->holds()));
    running->end();
  });
}

void Assignment::finish(Step& step) {
  io::Task done = std::move(running_->done);
  const bool has_new_notes = changes_deletion_notes(*running_->delta);
  running_.reset();
  if (replicas_.is_closing()) return idle();
  if (has_new_notes || !review_timer_) review_kept_logs();
  roles_.start_following(step);
  retry_offline(Retry::kLater);
  opener_.start_background();
  if (waiting_) run(*std::exchange(waiting_, std::nullopt));
  if (done) done();
}

// The timer finds what a stalled disk has kept late, and the end of a pause of the cleanup.
void Assignment::review_kept_logs() {
  constexpr Duration kReviewAfter = std::chrono::seconds(30);
  review_timer_.cancel();
  if (replicas_.is_closing() || remover_.kept().empty()) return;
  remover_.kept().review(replicas_.image(), [this](const TopicPartition& id) {
    return replicas_.assigned(id) && !table().hosted(id);
  });
  review_timer_ = p_.lane.after(kReviewAfter, [this] { review_kept_logs(); });
}

void Assignment::retry_offline(Retry when) {
  constexpr Duration kRetryAfter = std::chrono::seconds(10);
  retry_ = std::max(retry_, when);
  if (running_ || replicas_.is_closing() || table().count(LogState::kOffline) == 0)
    return;  // a step's end looks again
  const Duration delay = retry_ == Retry::kLater ? kRetryAfter : from_ms(kRetryAfterShortageMs);
  retry_timer_ = p_.lane.after(retry_ == Retry::kAtOnce ? Duration() : delay, [this] {
    if (running_ || replicas_.is_closing()) return;
    retry_ = Retry::kLater;
    run({replicas_.shared_image(), std::make_shared<const ClusterDelta>(), {}});
  });
}

// ---- the end

void Assignment::close(int64_t broker_epoch, DataDirectories::Done done) {
  ASSERT(p_.lane.inside(), "the assignment belongs to the control lane");
  replicas_.begin_closing();
  if (p_.following.fetchers) p_.following.fetchers->stop();
  writer_.stop();
  moves_.stop();
  retry_timer_.cancel();
  auto on_closed = [&witness = p_.directories.witness(), done = std::move(done)](Status closed) mutable {
    if (closed) witness.close();  // a stop that fails is no worse than a crash
    done(std::move(closed));
  };
  log_closing_.emplace(LogClosing::Parts{p_.lane, p_.logger, p_.directories, p_.partitions,
                                         verdicts_.epoch_to_close_in(BrokerEpoch(broker_epoch)).value,
                                         std::move(on_closed)});
  remover_.stop();
  opener_.stop();
  idle();
}

// Once nothing is under way any more.
void Assignment::idle() {
  if (running_ || replicas_.uses_names() || !log_closing_ || std::exchange(closed_, true)) return;
  log_closing_->keep_unloaded(opener_.found(), checkpoints_);
  for (size_t root = 0; root < p_.directories.roots(); ++root)
    log_closing_->keep_high_watermarks(root, unchecked_high_watermarks(root));
  const std::vector<TopicPartition> hosted = table().in_state(LogState::kHosted);
  const ReplicaTable closing = table();
  for (const TopicPartition& id : hosted) replicas_.set(id, LogState::kAbsent);
  log_closing_->start(closing, moves_.targets());
}

// ---- 1: deleted topics, and partitions that moved away

std::vector<TopicPartition> Assignment::changed_partitions() const {
  std::vector<TopicPartition> ids;
  for (const auto& [topic_id, change] : running_->delta->topics) {
    if (change.kind == TopicChange::Kind::kDeleted)
      std::ranges::copy(table().of_topic(topic_id), std::back_inserter(ids));
    for (const PartitionId partition : change.partitions) ids.push_back({topic_id, partition});
  }
  return ids;
}

void Assignment::remove_unassigned(Step& step) {
  std::vector<TopicPartition> not_hosted;
  for (const TopicPartition& id : changed_partitions()) {
    const LogAction action = replicas_.assigned(id) ? LogAction::kNone : next_action(table().state(id), {});
    if (action == LogAction::kNone) continue;
    if (action != LogAction::kRemove) {
      not_hosted.push_back(id);
      continue;
    }
    const LogName name(table().log(id).topic, id.partition);
    replicas_.set(id, LogState::kAbsent);
    roles_.forget(id);
    moves_.on_removed(id);
    replicas_.use_name(name);
    PartitionLane& lane = replicas_.lane_of(id);
    auto set_aside = [this, hold = step.hold(), id, name,
                      after_rollback = is_rollback(*running_->delta, replicas_.image())](
                         std::unique_ptr<Log> log) mutable {
      set_deleted_aside(*hold, id.topic_id, name, std::move(log), after_rollback);
      replicas_.release_name(name);
      hold.release();
    };
    lane.lane().run([&home = p_.lane, &lane, id, set_aside = std::move(set_aside)]() mutable {
      const auto partition = lane.find(id);
      lane.remove(id);
      partition->retire([&home, partition, set_aside = std::move(set_aside)]() mutable {
        home.run([set_aside = std::move(set_aside), log = partition->take_log()]() mutable {
          set_aside(std::move(log));
        });
      });
    });
  }
  opener_.place(step, not_hosted);
}

void Assignment::discard_log(Step& step, const Uuid& topic_id, const LogName& name,
                             std::unique_ptr<Log> log) {
  set_deleted_aside(step, topic_id, name, std::move(log), false);
}

void Assignment::set_deleted_aside(Step& step, const Uuid& topic_id, const LogName& name,
                                   std::unique_ptr<Log> log, bool after_rollback) {
  const DataDirectories::Place place = p_.directories.place_of(*log);  // a move may just have changed it
  const int64_t delay_ms = log->options().file_delete_delay_ms;
  replicas_.use_name(name);
  auto renamed = [this, hold = step.hold(), name](auto... /*outcome*/) mutable {
    replicas_.release_name(name);
    hold.release();
  };
  // The topic may have been undeleted already, if a stalled lane has held the log.
  const TopicPartition id{topic_id, name.second};
  if (find_kept_topic(replicas_.image(), topic_id) ||
      (replicas_.assigned(id) && replicas_.image().partition(id)->is_member(p_.self)))
    return remover_.rename_and_keep(id, place, std::move(log), std::move(renamed));
  if (after_rollback)  // A3
    return remover_.rename_to_stray(place, "is not assigned to this broker in the recovered metadata",
                                    std::move(log), std::move(renamed));
  remover_.rename_and_remove(place, delay_ms, std::move(log), std::move(renamed));
}

// ---- 2: changes

void Assignment::update_changed(Step& step) {
  const ClusterDelta& delta = *running_->delta;
  const ClusterImage& image = replicas_.image();
  bool all = changes_the_rules(delta, image);
  std::set<Uuid> topics;
  for (const ConfigResource& resource : delta.configs) {
    if (bears_on_brokers(resource)) all = true;  // the broker's own configuration is behind every topic's
    if (resource.type != ConfigType::kTopic) continue;
    if (const TopicImage* topic = image.topic(resource.name)) topics.insert(topic->id);
  }
  const auto reconfigured = [&](const Uuid& topic_id) { return all || topics.contains(topic_id); };
  for (const TopicPartition& id : changed_partitions())
    if (table().hosted(id) && !reconfigured(id.topic_id)) roles_.update(step, id, false);
  if (!all && topics.empty() && delta.brokers.empty()) return;
  for (const TopicPartition& id : table().in_state(LogState::kHosted)) {
    if (reconfigured(id.topic_id))
      roles_.update(step, id, true);
    else if (!lists_partition(delta, id) && depends_on_any(*image.partition(id), p_.self, delta.brokers))
      roles_.update(step, id, false);
  }
}

// ---- 3: new partitions

void Assignment::add_new(Step& step) {
  const ClusterDelta& delta = *running_->delta;
  std::vector<TopicPartition> ids = table().in_state(LogState::kOffline);
  const auto add = [&](const TopicPartition& id) {
    if (replicas_.assigned(id) && table().state(id) != LogState::kOffline) ids.push_back(id);
  };
  const auto add_topic = [&](const Uuid& topic_id, const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration&) {
      add({topic_id, index});
    });
  };
  if (opener_.is_starting() || changes_the_rules(delta, replicas_.image())) {
    replicas_.image().topics().for_each(add_topic);
  } else {
    delta.each_topic(TopicChange::Kind::kCreated, [&](const Uuid& id, const TopicChange&) {
      add_topic(id, *replicas_.image().topic(id));
    });
    std::ranges::for_each(changed_partitions(), add);
  }
  opener_.place(step, ids);
}

void Assignment::checkpoint_if_due(Step& step) {
  bool due = false;
  if (opener_.is_starting()) {
    due = opener_.end_start();
    writer_.start();
    for (const auto& [id, future] : opener_.take_interrupted_moves()) moves_.restart(id, future);
  }
  const BrokerRegistration* own = replicas_.image().broker(p_.self);
  if (own && !own->fenced) {  // A6
    for (const TopicPartition& id : verdicts_.take_reported()) {
      if (table().hosted(id)) roles_.update(step, id, false);
      due = true;
    }
  }
  if (due) checkpoint([hold = step.hold()]() mutable { hold.release(); });
}

// ---- moves between log directories

void Assignment::move_replica(const std::string& topic, PartitionId partition, size_t root,
                              ReplicaMoves::Done done) {
  if (p_.directories.failed(root)) return done(ErrorCode::kKafkaStorageError);
  const TopicImage* known = replicas_.has_image() ? replicas_.image().topic(topic) : nullptr;
  const bool exists = known && known->partition(partition);
  // A request for the replica's own directory cancels its move.
  const auto place = exists ? place_of({known->id, partition}) : std::nullopt;
  if (p_.directories.is_cordoned(root) && !(place && place->root == root))
    return done(ErrorCode::kInvalidReplicaAssignment);
  if (exists) {
    const TopicPartition id{known->id, partition};
    if (is_lost(id)) return done(ErrorCode::kKafkaStorageError);
    if (table().hosted(id)) return moves_.move(id, root, std::move(done));
  }
  opener_.prefer({topic, partition}, root);
  done(exists ? ErrorCode::kReplicaNotAvailable : ErrorCode::kUnknownTopicOrPartition);
}

std::optional<DataDirectories::Place> Assignment::place_of(const TopicPartition& id) const {
  const HostedLog* hosted = table().hosted(id);
  return hosted ? std::optional(hosted->place) : std::nullopt;
}

void Assignment::checkpoint_root(size_t root, std::move_only_function<void(bool)> done) {
  checkpoint([this, root, done = std::move(done)]() mutable { done(writer_.has_written(root)); });
}

void Assignment::on_directory_changed(const TopicPartition& id) {
  if (p_.on_directory_changed) p_.on_directory_changed(replicas_.image(), id);
  checkpoint([] {});
}

bool Assignment::is_assigned(const TopicPartition& id, size_t root) const {
  if (!replicas_.image().metadata_version().directory_assignment) return true;
  const PartitionRegistration* partition = replicas_.image().partition(id);
  return partition && p_.directories.root_of(partition->directory_of(p_.self)) == root;
}

void Assignment::on_moved(const TopicPartition& id, const DataDirectories::Place& to,
                          const DataDirectories::Place& deleted) {
  int64_t delay_ms = 0;
  if (const HostedLog* hosted = table().hosted(id)) {
    if (replicas_.image().topic(id.topic_id))
      delay_ms = replicas_.options_of(hosted->topic).log.file_delete_delay_ms;
    replicas_.set(id, LogState::kHosted, HostedLog{to, hosted->topic, hosted->lane});
    if (p_.directories.failed(to.root)) lose(id);
  }
  if (!replicas_.is_closing()) remover_.remove(deleted, delay_ms);
}

void Assignment::discard(const DataDirectories::Place& place, io::Task renamed) {
  remover_.rename_and_remove(place, 0, nullptr, std::move(renamed));
}

// ---- a directory that fails

void Assignment::on_broken(const TopicPartition& id, const Error& error) {
  if (const HostedLog* hosted = table().hosted(id)) fail_root(hosted->place.root, error);
}

void Assignment::on_no_room(const TopicPartition& id, const Error&) {
  if (const HostedLog* hosted = table().hosted(id)) on_root_full(hosted->place.root);
}

void Assignment::on_room(const TopicPartition& id) {
  if (const HostedLog* hosted = table().hosted(id)) remover_.on_space(hosted->place.root);
}

void Assignment::fail_root(size_t root, const Error& error) {
  if (replicas_.is_closing() || !p_.directories.fail_root(root)) return;
  std::vector<TopicPartition> gone = table().in_state(LogState::kHosted);
  std::erase_if(gone, [&](const TopicPartition& id) { return table().log(id).place.root != root; });
  p_.logger.error("log", fmt::format("log directory {} is offline, with {} partitions: {}",
                                     p_.directories.root(root).root(), gone.size(), error.message));
  for (const TopicPartition& id : gone) lose(id);
  moves_.on_root_failed(root);
  p_.on_root_failed(root, error);
  opener_.on_root_failed(root);
}

// Requests are told KAFKA_STORAGE_ERROR; the log is closed once nothing works on it.
void Assignment::lose(const TopicPartition& id) {
  replicas_.set(id, LogState::kLost);
  roles_.forget(id);
  moves_.on_offline(id);
  PartitionLane& lane = replicas_.lane_of(id);
  lane.lane().post([&lane, id] {
    const auto partition = lane.find(id);
    if (!partition) return;
    lane.remove(id);
    partition->retire([partition] { partition->take_log(); });
  });
}

}  // namespace moldau
