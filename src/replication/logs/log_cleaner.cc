#include "replication/logs/log_cleaner.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "io/fan_out.h"
#include "log/compaction/log_cleaning.h"
#include "replication/logs/lane_survey.h"
#include "replication/partition/lane_walk.h"

namespace moldau {

namespace {

double rate_of_each(const LogCleanerOptions& options) {
  return options.bytes_per_second / std::max(options.threads, 1);
}

}  // namespace

LogCleaner::LogCleaner(Parts parts, const LogCleanerOptions& options)
    : p_(std::move(parts)),
      options_(options),
      rate_(std::make_shared<std::atomic<double>>(rate_of_each(options))),
      secret_{p_.random.next(), p_.random.next()} {}

void LogCleaner::set_options(const LogCleanerOptions& options) {
  if (std::exchange(options_, options) == options) return;
  rate_->store(rate_of_each(options), std::memory_order_relaxed);
  timer_.cancel();  // it may be waiting out a long backoff
  look();
}

void LogCleaner::set_stalled(Stalled stalled) {
  if (stalled == stalled_) return;
  stalled_ = std::move(stalled);
  if (std::exchange(looking_, false) || !running_.empty()) look();
}

int LogCleaner::busy_threads() const {
  return static_cast<int>(std::ranges::count_if(running_, [this](const auto& entry) {
    return !stalled_.lanes.contains(entry.second.lane) &&
           !stalled_.directories.contains(entry.second.directory);
  }));
}

void LogCleaner::start() {
  stopped_ = false;
  pause();
}

void LogCleaner::stop() {
  stopped_ = true;
  timer_.cancel();
}

void LogCleaner::pause() {
  fruitless_.clear();
  if (std::exchange(progress_, false)) p_.on_progress();
  timer_ = p_.lane.after(from_ms(std::max(options_.backoff_ms, kMinWalkPauseMs)), [this] { look(); });
}

// ---- looking

void LogCleaner::look() {
  if (stopped_ || options_.threads <= 0 || std::exchange(looking_, true)) return;
  std::vector<io::Lane*> askable = lanes_of(p_.partitions);
  for (const size_t lane : stalled_.lanes) askable[lane] = &p_.lane;
  io::gather<std::vector<Candidate>>(
      p_.lane, askable,
      [this, stalled = stalled_](size_t lane, auto reply) { look_at(lane, stalled, reply); },
      [this, number = ++looks_](std::vector<std::vector<Candidate>> lanes) {
        if (number != looks_) return;
        std::vector<Candidate> all;
        for (const auto& found : lanes) all.insert(all.end(), found.begin(), found.end());
        on_look(std::move(all));
      });
}

// Retention first, then what there is to compact.
void LogCleaner::look_at(size_t index, const Stalled& stalled,
                         std::function<void(std::vector<Candidate>)> done) {
  if (stalled.lanes.contains(index)) return done({});
  auto found = std::make_shared<std::vector<Candidate>>();
  const auto visit = [index, found, stalled](Partition& partition, io::Task next) {
    if (!partition.options().log.cleanup_compact || !partition.has_log()) return next();
    const std::string directory(partition.log().root_directory());
    if (stalled.directories.contains(directory)) return next();
    auto self = partition.shared_from_this();
    partition.maintenance().retain([index, found, self, directory, next = std::move(next)]() mutable {
      self->maintenance().find_dirty([index, found, self, directory, next = std::move(next)](
                                         std::optional<CleaningCandidate> dirty) mutable {
        if (dirty) found->push_back({self->identity().id, index, *dirty, directory});
        next();
      });
    });
  };
  LaneWalk::start(p_.partitions.lane(index), visit,
                  [found, done = std::move(done)] { done(std::move(*found)); });
}

void LogCleaner::on_look(std::vector<Candidate> candidates) {
  looking_ = false;
  if (stopped_) return;
  std::erase_if(candidates, [&](const Candidate& c) {
    return running_.contains(c.id) || fruitless_.contains(c.id) || p_.is_moving(c.id);
  });
  while (busy_threads() < options_.threads) {
    std::vector<CleaningCandidate> choice;
    for (const Candidate& c : candidates) choice.push_back(c.what);
    const auto dirtiest = choose_dirtiest(choice);
    if (!dirtiest) break;
    const Candidate chosen = candidates[*dirtiest];
    candidates.erase(candidates.begin() + static_cast<ptrdiff_t>(*dirtiest));
    clean(chosen);
  }
  if (busy_threads() == 0) pause();
}

// ---- cleaning

void LogCleaner::clean(const Candidate& candidate) {
  running_.emplace(candidate.id, candidate);
  const CleaningOptions how{{options_.dedupe_buffer_bytes / options_.threads, options_.buffer_load_factor},
                            secret_};
  PartitionLane& lane = p_.partitions.lane(candidate.lane);
  lane.lane().post([this, &lane, id = candidate.id, section = candidate.what.section, how] {
    const auto partition = lane.find(id);
    auto done = [this, id](bool something) {
      p_.lane.post([this, id, something] { on_cleaned(id, something); });
    };
    if (!partition) return done(false);
    partition->maintenance().clean(section, how, rate_, std::move(done));
  });
}

void LogCleaner::on_cleaned(const TopicPartition& id, bool something) {
  running_.erase(id);
  progress_ |= something;
  if (!something) fruitless_.insert(id);
  if (!stopped_) look();
}

}  // namespace moldau
