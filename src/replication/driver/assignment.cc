#include "replication/driver/assignment.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/assert.h"
#include "base/history_number.h"
#include "replication/driver/assignment_step.h"

namespace moldau {
namespace {

const TopicPartition& id_of(const TopicPartition& id) {
  return id;
}
template <class Value>
const TopicPartition& id_of(const std::pair<const TopicPartition, Value>& item) {
  return item.first;
}

// Of a map or a set by partition.
template <class Ids>
std::vector<TopicPartition> of_topic(const Ids& ids, const Uuid& topic_id) {
  std::vector<TopicPartition> out;
  for (auto it = ids.lower_bound({topic_id, PartitionId(INT32_MIN)});
       it != ids.end() && id_of(*it).topic_id == topic_id; ++it)
    out.push_back(id_of(*it));
  return out;
}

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

}  // namespace

Assignment::Assignment(Parts parts)
    : p_(std::move(parts)),
      checkpoints_(p_.directories, p_.logger,
                   [this](size_t root, const Error& error) { fail_root(root, error); }),
      writer_({p_.lane, p_.directories, p_.partitions, checkpoints_, hosted_, losses_, moves_,
               [this](size_t root) { return unchecked_high_watermarks(root); }, [this] { remover_.hurry(); },
               [this](const TopicPartition& id) {
                 on_no_room(id, {ErrorCode::kKafkaStorageError,
                                 "cannot write the checkpoint files: No space left on device"});
               }}),
      background_(p_.directories.roots(),
                  [this](Creation creation, io::Task done) {
                    create_in_background(std::move(creation), std::move(done));
                  }),
      remover_({p_.lane, p_.logger, p_.random, p_.directories, p_.partitions,
                [this](size_t root, const Error& error) { fail_root(root, error); }, p_.unassigned}) {}

// They are the only evidence that a log is gone. The first step looks for missing logs, except for partitions that may be
// in a missing directory.
OffsetCheckpoint Assignment::unchecked_high_watermarks(size_t root) const {
  const OffsetCheckpoint& known = checkpoints_.of(root, CheckpointKind::kHighWatermark);
  if (first_) return known;
  OffsetCheckpoint unchecked;
  for (const TopicPartition& id : lost_) {
    const TopicImage* topic = image_->topic(id.topic_id);
    if (const auto at = topic ? known.find({topic->name, id.partition}) : known.end(); at != known.end())
      unchecked.insert(*at);
  }
  return unchecked;
}

std::optional<size_t> Assignment::root_of(const TopicPartition& id) const {
  const auto at = hosted_.find(id);
  if (at != hosted_.end()) return moves_.announced_root(id).value_or(at->second.place.root);
  // A loss is reported even if a full disk has refused the new log.
  if (const auto loss = losses_.unreported().find(id); loss != losses_.unreported().end())
    return loss->second.root;
  return background_.root_of(id);
}

// ---- steps

void Assignment::apply(std::shared_ptr<const ClusterImage> image, std::shared_ptr<const ClusterDelta> delta,
                       io::Task done) {
  ASSERT(p_.lane.inside(), "the assignment belongs to the control lane");
  if (closing_) return;
  auto step = std::make_shared<Step>();
  step->image = std::move(image);
  step->delta = std::move(delta);
  step->done = std::move(done);
  if (stepping_)
    waiting_step_ = std::move(step);
  else
    run(step);
}

void Assignment::run(const std::shared_ptr<Step>& step) {
  stepping_ = true;
  image_ = step->image;
  losses_.forget_if([&](const TopicPartition& id) { return !is_ours(*image_, id); });
  if (p_.following.fetchers)
    if (const BrokerRegistration* own = step->image->broker(p_.self))
      p_.following.fetchers->set_broker_epoch(own->epoch);
  run_phase(*step, Phase::kRemove);
}

// Whoever has something pending holds the phase. If the phase held itself, one that never ends would leak.
void Assignment::run_phase(Step& before, Phase phase) {
  auto step = std::make_shared<Step>();
  step->image = before.image;
  step->delta = before.delta;
  step->done = std::move(before.done);
  step->orders = std::exchange(before.orders, {});
  step->creations.resize(p_.directories.roots());
  step->begin([this, &ended = *step, phase] {
    stall_timer_.cancel();
    if (phase == Phase::kCheckpoint || closing_) return finish(ended);
    run_phase(ended, static_cast<Phase>(std::to_underlying(phase) + 1));
  });
  const bool first = first_;
  switch (phase) {
    case Phase::kRemove: remove_deleted(step), remove_moved(step); break;
    case Phase::kUpdate: update_changed(step); break;
    case Phase::kAdd: add_new(step); break;
    case Phase::kCheckpoint: {
      if (std::exchange(first_, false)) {
        for (const auto& [name, found] : std::exchange(found_.current, {}))
          remover_.dispose(*image_, found.root, found.log, "is not assigned to this broker in the metadata");
        writer_.start();
        restart_moves();
      }
      const BrokerRegistration* own = image_->broker(p_.self);
      const bool released = own && !own->fenced && losses_.on_reported();  // A6
      if (!std::exchange(checkpoint_after_step_, false) && !released) break;
      ++step->pending;
      checkpoint([step] { step->finish_one(); });
    }
  }
  if (!first && step->pending > 1) watch(step);
  step->finish_one();
}

// A7
void Assignment::watch(const std::shared_ptr<Step>& step) {
  stall_timer_ = p_.lane.after(kStalledAfter, [this, weak = std::weak_ptr(step)] {
    const auto running = weak.lock();
    if (!running) return;
    if (std::exchange(running->progressed, false)) return watch(running);
    p_.logger.limited(
        io::Level::kWarn, "log",
        fmt::format("a disk or a lane is stalled: applying the metadata goes on without {} partitions",
                    running->pending));
    std::exchange(running->next, {})();
  });
}

void Assignment::finish(Step& step) {
  stepping_ = false;
  if (closing_) return idle();
  start_following(step);
  if (!offline_.empty()) retry_later();
  background_.start();
  if (const auto waiting = std::exchange(waiting_step_, {})) run(waiting);
  if (step.done) std::exchange(step.done, {})();
}

// A7
void Assignment::release(const LogName& name) {
  const auto at = busy_.find(name);
  if (--at->second.users > 0) return;
  elsewhere_ |= busy_.extract(at).mapped().awaited;
  if (closing_) return idle();
  if (!stepping_ && !offline_.empty()) retry_later();
}

// ---- the end

void Assignment::close(int64_t broker_epoch, DataDirectories::Done done) {
  ASSERT(p_.lane.inside(), "the assignment belongs to the control lane");
  closing_ = true;
  *loads_cancelled_ = true;
  if (p_.following.fetchers) p_.following.fetchers->stop();
  writer_.stop();
  moves_.stop();
  retry_timer_.cancel();
  for (size_t root = 0; root < p_.directories.roots(); ++root) background_.cancel_queued(root);
  log_closing_.emplace(
      LogClosing::Parts{p_.lane, p_.logger, p_.directories, p_.partitions, broker_epoch, std::move(done)});
  remover_.stop();
  load_retries_.hurry();
  idle();
}

// Once nothing is under way any more.
void Assignment::idle() {
  if (stepping_ || !busy_.empty() || !log_closing_ || std::exchange(closed_, true)) return;
  log_closing_->keep_unloaded(found_, checkpoints_);
  log_closing_->keep_losses(losses_);
  for (size_t root = 0; root < p_.directories.roots(); ++root)
    log_closing_->keep_high_watermarks(root, unchecked_high_watermarks(root));
  log_closing_->start(std::exchange(hosted_, {}), moves_.targets());
}

// ---- 1: deleted topics, and partitions that moved away

void Assignment::remove_deleted(const std::shared_ptr<Step>& step) {
  step->delta->each_topic(TopicChange::Kind::kDeleted, [&](const Uuid& topic_id, const TopicChange&) {
    for (const TopicPartition& id : of_topic(hosted_, topic_id)) remove_one(step, id);
    for (const TopicPartition& id : background_.of_topic(topic_id)) take_from_background(step, id);
    auto not_here = of_topic(offline_, topic_id);
    for (const TopicPartition& id : of_topic(lost_, topic_id)) not_here.push_back(id);
    for (const TopicPartition& id : not_here) {
      lost_.erase(id);
      set_offline(id, false);
    }
  });
}

void Assignment::remove_moved(const std::shared_ptr<Step>& step) {
  step->delta->each_topic(TopicChange::Kind::kChanged, [&](const Uuid& topic_id, const TopicChange& change) {
    for (PartitionId partition : change.partitions) {
      const TopicPartition id{topic_id, partition};
      if (is_ours(*step->image, id)) continue;
      if (hosted_.contains(id)) remove_one(step, id);
      take_from_background(step, id);
      lost_.erase(id);
      if (offline_.contains(id)) set_offline(id, false);
    }
  });
}

void Assignment::remove_one(const std::shared_ptr<Step>& step, const TopicPartition& id) {
  const Hosted hosted = hosted_.extract(id).mapped();
  log_ends_.forget(id);
  log_ends_.forget_shortfall(id);
  unfollow(id);
  moves_.on_removed(id);
  ++step->pending;
  const LogName name(hosted.topic, id.partition);
  ++busy_[name].users;
  PartitionLane& lane = p_.partitions.lane(hosted.lane);
  lane.lane().run([this, step, id, name, &lane] {
    const auto partition = lane.find(id);
    lane.remove(id);
    partition->retire([this, step, name, partition] {
      p_.lane.run([this, step, name, log = partition->take_log()]() mutable {
        set_deleted_aside(step, name, std::move(log));
        release(name);
      });
    });
  });
}

// Ends one thing that the step waits for.
void Assignment::set_deleted_aside(const std::shared_ptr<Step>& step, const LogName& name,
                                   std::unique_ptr<Log> log) {
  const DataDirectories::Place place = p_.directories.place_of(*log);  // a move may just have changed it
  const int64_t delay_ms = log->options().file_delete_delay_ms;
  ++busy_[name].users;
  io::Task renamed = [this, step, name] {
    release(name);
    step->finish_one();
  };
  if (step->delta && is_rollback(*step->delta, *step->image))  // A3
    return remover_.rename_to_stray(place, "is not assigned to this broker in the recovered metadata",
                                    std::move(log), std::move(renamed));
  remover_.rename_and_remove(place, delay_ms, std::move(log), std::move(renamed));
}

// ---- 2: changes

void Assignment::update_changed(const std::shared_ptr<Step>& step) {
  bool all = false;  // the broker's own configuration is behind every topic's
  std::set<Uuid> topics;
  for (const ConfigResource& resource : step->delta->configs) {
    if (resource.type == ConfigType::kBroker) all = true;
    if (resource.type != ConfigType::kTopic) continue;
    if (const TopicImage* topic = step->image->topic(resource.name)) topics.insert(topic->id);
  }
  const auto reconfigured = [&](const Uuid& topic_id) { return all || topics.contains(topic_id); };
  for (const auto& [topic_id, change] : step->delta->topics) {
    if (change.kind != TopicChange::Kind::kChanged || reconfigured(topic_id)) continue;
    for (PartitionId partition : change.partitions) {
      if (hosted_.contains({topic_id, partition})) update_one(step, {topic_id, partition}, false);
    }
  }
  const std::set<BrokerId>& brokers = step->delta->brokers;
  if (!all && topics.empty() && brokers.empty()) return;
  for (const auto& [id, hosted] : hosted_) {
    if (reconfigured(id.topic_id))
      update_one(step, id, true);
    else if (!brokers.empty() && !lists_partition(*step->delta, id) &&
             depends_on_any(*step->image->partition(id), p_.self, brokers))
      update_one(step, id, false);
  }
}

const TopicOptions& Assignment::options_of(const std::shared_ptr<const ClusterImage>& image,
                                           const std::string& topic) {
  LastOptions& last = last_options_;
  if (last.image != image || last.topic != topic) last = {image, topic, p_.options_of(*image, topic)};
  return last.options;
}

// A step for one update on `lane`, which `step` waits for unless that lane stalls. Then `step` goes on, so that the other lanes
// get this image and later ones. The stalled lane applies its updates in order when it resumes.
std::shared_ptr<Assignment::Step> Assignment::unless_stalled(const std::shared_ptr<Step>& step, size_t lane) {
  ++step->pending;
  if (!p_.stalls) return step;
  auto update = std::make_shared<Step>();
  auto waiting = std::make_shared<std::shared_ptr<Step>>(step);  // null once it has gone on
  io::Task go_on =
      p_.stalls->or_when_stalled(lane, [waiting] { std::exchange(*waiting, nullptr)->finish_one(); });
  update->begin([this, &own = *update, waiting, go_on = std::move(go_on)]() mutable {
    if (*waiting && (*waiting)->next)
      std::ranges::move(own.orders, std::back_inserter((*waiting)->orders));
    else
      start_following(own);
    go_on();
  });
  return update;
}

void Assignment::update_one(const std::shared_ptr<Step>& step, const TopicPartition& id,
                            bool options_changed) {
  const Hosted& hosted = hosted_.at(id);
  const PartitionRegistration* registration = step->image->partition(id);
  ASSERT(registration, "partitions of deleted topics are gone by now");
  std::optional<TopicOptions> options;
  if (options_changed) options = options_of(step->image, hosted.topic);
  PartitionLane& lane = p_.partitions.lane(hosted.lane);
  lane.lane().run([this, step = unless_stalled(step, hosted.lane), id, &lane,
                   part = part_of(*step->image, id, *registration), options = std::move(options)]() mutable {
    const auto partition = lane.find(id);
    if (!partition) return p_.lane.run([step] { step->finish_one(); });
    partition->when_back(
        [this, step, &lane, partition, part = std::move(part), options = std::move(options)]() mutable {
          if (options) partition->set_options(*options);
          take_part(step, lane, partition, std::move(part), partition->high_watermark());
        });
  });
}

// ---- a directory that fails

void Assignment::on_broken(const TopicPartition& id, const Error& error) {
  if (const auto hosted = hosted_.find(id); hosted != hosted_.end())
    fail_root(hosted->second.place.root, error);
}

void Assignment::on_no_room(const TopicPartition& id, const Error&) {
  if (const auto hosted = hosted_.find(id); hosted != hosted_.end()) on_root_full(hosted->second.place.root);
}

void Assignment::on_room(const TopicPartition& id) {
  if (const auto hosted = hosted_.find(id); hosted != hosted_.end())
    remover_.on_space(hosted->second.place.root);
}

void Assignment::fail_root(size_t root, const Error& error) {
  if (closing_ || !p_.directories.fail_root(root)) return;
  std::vector<TopicPartition> gone;
  for (const auto& [id, hosted] : hosted_)
    if (hosted.place.root == root) gone.push_back(id);
  const auto not_created = background_.cancel_queued(root);
  p_.logger.error("log", fmt::format("log directory {} is offline, with {} partitions: {}",
                                     p_.directories.root(root).root(), gone.size(), error.message));
  for (const TopicPartition& id : gone) lose(id);
  moves_.on_root_failed(root);
  p_.on_root_failed(root, error);
  for (const auto& [id, creation] : not_created) create_elsewhere(id);
}

// Requests are told KAFKA_STORAGE_ERROR; the log is closed once nothing works on it.
void Assignment::lose(const TopicPartition& id) {
  lost_.insert(id);
  hosted_.erase(id);
  log_ends_.forget(id);
  unfollow(id);
  moves_.on_offline(id);
  PartitionLane& lane = p_.partitions.lane(p_.partitions.lane_of(id));
  lane.lane().post([&lane, id] {
    lane.set_offline(id, true);
    const auto partition = lane.find(id);
    if (!partition) return;
    lane.remove(id);
    partition->retire([partition] { partition->take_log(); });
  });
}

}  // namespace moldau
