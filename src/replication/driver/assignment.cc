#include "replication/driver/assignment.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/assert.h"
#include "replication/driver/assignment_step.h"

namespace moldau {
namespace {

constexpr Duration kLongestFull = std::chrono::seconds(10);
// Without a failure for that long it isn't full any more: new logs are tried every 10 s.
constexpr Duration kFullAgain = std::chrono::seconds(15);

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

}  // namespace

Assignment::Assignment(Parts parts)
    : p_(std::move(parts)),
      checkpoints_(p_.directories, p_.logger,
                   [this](size_t root, const Error& error) { fail_root(root, error); }),
      beside_(p_.directories.roots()),
      full_(p_.directories.roots()) {
  find_logs();
}

void Assignment::find_logs() {
  for (size_t root = 0; root < p_.directories.roots(); ++root) {
    for (const FoundLog& log : p_.directories.root(root).found()) {
      if (log.parsed.kind == LogDirectoryKind::kLog) {
        found_.emplace(std::pair(log.parsed.topic, log.parsed.partition), std::pair(root, log));
      } else if (log.parsed.kind == LogDirectoryKind::kFuture) {
        futures_.emplace(std::pair(log.parsed.topic, log.parsed.partition), std::pair(root, log));
      } else if (log.parsed.kind == LogDirectoryKind::kDelete) {
        removed({root, log.name}, 0);  // an earlier run ended before it could
      }
    }
  }
}

// ---- steps

void Assignment::apply(std::shared_ptr<const ClusterImage> image, std::shared_ptr<const ClusterDelta> delta,
                       io::Task done) {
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
  std::erase_if(unreported_, [&](const auto& loss) { return !is_ours(*image_, loss.first); });
  step->creations.resize(p_.directories.roots());
  // Whoever finishes a phase holds the step. If the step held itself, one that never ends would leak.
  step->begin([this, weak = std::weak_ptr(step)] {
    const auto step = weak.lock();
    step->begin([this, weak] {
      const auto step = weak.lock();
      step->begin([this, weak] { finish(weak.lock()); });
      if (!closing_) add_new(step);
      step->finish_one();
    });
    if (!closing_) update_changed(step);
    step->finish_one();
  });
  if (p_.following.fetchers)
    if (const BrokerRegistration* own = step->image->broker(p_.self))
      p_.following.fetchers->set_broker_epoch(own->epoch);
  remove_deleted(step);
  remove_moved(step);
  step->finish_one();
}

void Assignment::finish(const std::shared_ptr<Step>& step) {
  if (!closing_) {
    if (std::exchange(first_, false)) {
      set_strays_aside();
      restart_moves();
    }
    const bool released = release_losses();
    if (std::exchange(checkpoint_after_step_, false) || released)
      return checkpoint([this, step] { finish(step); });
  }
  stepping_ = false;
  if (closing_) return idle();
  start_following(*step);
  if (!offline_.empty()) retry_later();
  for (size_t root = 0; root < beside_.size(); ++root) create_beside(root);
  if (const auto waiting = std::exchange(waiting_step_, {})) run(waiting);
  if (step->done) std::exchange(step->done, {})();
}

// ---- 1: deleted topics, and partitions that moved away

void Assignment::remove_deleted(const std::shared_ptr<Step>& step) {
  step->delta->each_topic(TopicChange::Kind::kDeleted, [&](const Uuid& topic_id, const TopicChange&) {
    for (const TopicPartition& id : of_topic(hosted_, topic_id)) remove_one(step, id);
    for (const Beside& beside : beside_) {
      auto beside_ids = of_topic(beside.queue, topic_id);
      for (const TopicPartition& id : of_topic(beside.running, topic_id)) beside_ids.push_back(id);
      for (const TopicPartition& id : beside_ids) take_from_beside(step, id);
    }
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
      take_from_beside(step, id);
      lost_.erase(id);
      if (offline_.contains(id)) set_offline(id, false);
    }
  });
}

void Assignment::remove_one(const std::shared_ptr<Step>& step, const TopicPartition& id) {
  const Hosted hosted = hosted_.extract(id).mapped();
  log_ends_.forget(id);
  unfollow(id);
  moves_.on_removed(id);
  ++step->pending;
  PartitionLane& lane = p_.partitions.lane(hosted.lane);
  lane.lane().run([this, step, id, &lane] {
    const auto partition = lane.find(id);
    lane.remove(id);
    partition->retire([this, step, partition] {
      p_.lane.run(
          [this, step, log = partition->take_log()]() mutable { set_deleted_aside(step, std::move(log)); });
    });
  });
}

// Ends one thing that the step waits for.
void Assignment::set_deleted_aside(const std::shared_ptr<Step>& step, std::unique_ptr<Log> log) {
  const DataDirectories::Place place = p_.directories.place_of(*log);  // a move may just have changed it
  const int64_t delay_ms = log->options().file_delete_delay_ms;
  rename_deleted(step, place, delay_ms, std::move(log));
}

// The step waits: a topic of the same name may come next.
void Assignment::rename_deleted(const std::shared_ptr<Step>& step, const DataDirectories::Place& place,
                                int64_t delay_ms, std::unique_ptr<Log> log) {
  p_.directories.rename(
      place, LogDirectoryKind::kDelete, p_.random.uuid(), std::move(log),
      [this, step, place, delay_ms](Result<std::string> name) {
        if (!name && p_.directories.may_heal(place.root) && !closing_) {
          p_.logger.limited(io::Level::kWarn, "log", name.error().message + "; will try again");
          return retries_.add(
              [this, step, place, delay_ms] { rename_deleted(step, place, delay_ms, nullptr); },
              kRetryAfterShortageMs);
        }
        if (name)
          removed({place.root, *name}, is_full(place.root) ? 0 : delay_ms);
        else
          fail_root(place.root, name.error());
        step->finish_one();
      });
}

void Assignment::removed(DataDirectories::Place place, int64_t delay_ms) {
  auto remove = [this, place] {
    p_.directories.remove(place, [this, place](Status done) {
      if (done) return;
      if (!p_.directories.may_heal(place.root)) return fail_root(place.root, done.error());
      p_.logger.limited(io::Level::kWarn, "log", done.error().message + "; will try again");
      if (!closing_) retries_.add([this, place] { removed(place, 0); }, kRetryAfterShortageMs);
    });
  };
  if (delay_ms <= 0) return remove();
  removals_.add(std::move(remove), delay_ms);
}

// A full disk doesn't wait for file.delete.delay.ms: readers keep the files that they have open.
void Assignment::hurry_removals() {
  if (closing_) return;
  removals_.hurry();
  for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
    PartitionLane& lane = p_.partitions.lane(i);
    lane.lane().run([&lane] { lane.host()->removals.hurry(); });
  }
}

// ---- 2: changes

void Assignment::update_changed(const std::shared_ptr<Step>& step) {
  for (const auto& [topic_id, change] : step->delta->topics) {
    if (change.kind != TopicChange::Kind::kChanged) continue;
    for (PartitionId partition : change.partitions) {
      if (hosted_.contains({topic_id, partition})) update_one(step, {topic_id, partition}, false);
    }
  }
  bool all = false;  // the broker's own configuration is behind every topic's
  std::set<Uuid> topics;
  for (const ConfigResource& resource : step->delta->configs) {
    if (resource.type == ConfigType::kBroker) all = true;
    if (resource.type != ConfigType::kTopic) continue;
    if (const TopicImage* topic = step->image->topic(resource.name)) topics.insert(topic->id);
  }
  if (!all && topics.empty()) return;
  for (const auto& [id, hosted] : hosted_) {
    if (all || topics.contains(id.topic_id)) update_one(step, id, true);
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
    if (*waiting)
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
          if (options) partition->set_options(std::move(*options));
          take_part(step, lane, partition, std::move(part), partition->high_watermark());
        });
  });
}

void Assignment::set_strays_aside() {
  for (const auto& [which, found] : std::exchange(found_, {}))
    set_stray_aside(found.first, found.second.name, "is not assigned to this broker in the metadata");
}

void Assignment::set_stray_aside(size_t root, const std::string& name, const char* why) {
  p_.logger.warn("log",
                 fmt::format("{}/{} {}; renaming it to -stray", p_.directories.root(root).root(), name, why));
  p_.directories.rename({root, name}, LogDirectoryKind::kStray, p_.random.uuid(), nullptr,
                        [this, root](Result<std::string> renamed) {
                          if (renamed) return;
                          if (!p_.directories.may_heal(root)) return fail_root(root, renamed.error());
                          p_.logger.warn("log", renamed.error().message + "; the next start tries again");
                        });
}

// ---- a directory that fails

void Assignment::on_broken(const TopicPartition& id, const Error& error) {
  if (const auto hosted = hosted_.find(id); hosted != hosted_.end())
    fail_root(hosted->second.place.root, error);
}

void Assignment::on_no_room(const TopicPartition& id, const Error& error) {
  if (const auto hosted = hosted_.find(id); hosted != hosted_.end())
    fail_if_full_for_long(hosted->second.place.root, id, error);
}

void Assignment::on_room(const TopicPartition& id) {
  if (const auto hosted = hosted_.find(id); hosted != hosted_.end()) full_[hosted->second.place.root].reset();
}

bool Assignment::is_full(size_t root) const {
  return full_[root] && p_.lane.clock().now() - full_[root]->last <= kFullAgain;
}

void Assignment::fail_if_full_for_long(size_t root, const TopicPartition& id, const Error& error) {
  std::optional<Full>& full = full_[root];
  const Instant now = p_.lane.clock().now();
  if (!full || now - full->last > kFullAgain) {
    full = Full{.since = now};
    // The next retention check may come only after the directory has been given up.
    for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
      PartitionLane& lane = p_.partitions.lane(i);
      lane.lane().post([&lane] {
        lane.for_each([](const std::shared_ptr<Partition>& partition) { partition->retain([] {}); });
      });
    }
  }
  full->last = now;
  hurry_removals();
  if (now - full->since >= kLongestFull && another_can_lead(id)) fail_root(root, error);
}

bool Assignment::another_can_lead(const TopicPartition& id) const {
  const PartitionRegistration* partition = image_ ? image_->partition(id) : nullptr;
  if (!partition) return false;
  const auto is_other = [&](int32_t id) { return id != p_.self.value && image_->is_active(BrokerId(id)); };
  auto others = std::ranges::count_if(partition->isr.raw(), is_other);
  if (partition->slack > 0) others += std::ranges::count_if(partition->elr.raw(), is_other);
  return others > partition->slack;
}

void Assignment::fail_root(size_t root, const Error& error) {
  if (closing_ || !p_.directories.fail_root(root)) return;
  std::vector<TopicPartition> gone;
  for (const auto& [id, hosted] : hosted_)
    if (hosted.place.root == root) gone.push_back(id);
  const auto not_created = std::exchange(beside_[root].queue, {});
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
