#include "replication/logs/replica_moves.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/assert.h"

namespace moldau {
namespace {

constexpr int64_t kMinTurnBytes = 4 << 10;
constexpr int64_t kMaxTurnBytes = 16 << 20;
constexpr int64_t kThrottledTurnsPerSecond = 4;
constexpr int kMaxFailedCheckpoints = 5;
constexpr Duration kMovePollInterval = std::chrono::milliseconds(100);
constexpr Duration kMoveRetryBackoff = std::chrono::seconds(1);

DataDirectories::Place deleted_place_of(const DataDirectories::Place& source, const Uuid& suffix) {
  const PartitionDirectoryName name = *parse_partition_directory_name(source.name);
  return {source.root,
          partition_directory_name(name.topic, name.partition, LogDirectoryKind::kDelete, suffix)};
}

std::shared_ptr<ReplicaCopy> make_replica_copy(const DataDirectories& directories,
                                               const DataDirectories::Place& source,
                                               const DataDirectories::Place& deleted,
                                               const DataDirectories::Place& future) {
  const LogDirectory& from = directories.root(source.root);
  const LogDirectory& to = directories.root(future.root);
  return std::make_shared<ReplicaCopy>(
      to.files(), ReplicaCopy::Paths{from.path_of(source.name), from.path_of(deleted.name),
                                     to.path_of(future.name), to.path_of(source.name)});
}

}  // namespace

void ReplicaMoves::set_options(const ReplicaMoveOptions& options) {
  charge(0);
  options_ = {std::max(options.threads, 1), std::max<int64_t>(options.bytes_per_second, 1)};
  schedule();
}

// ---- beginning and ending

void ReplicaMoves::move(const TopicPartition& id, size_t root, Done done) {
  ASSERT(p_.lane.inside(), "moves belong to the control lane");
  if (const auto at = moves_.find(id); at != moves_.end()) {
    Move& running = at->second;
    if (running.future.root == root && running.stage != Stage::kCreating && running.fate == Fate::kGoOn)
      return done(ErrorCode::kNone);
    io::Task again = [this, id, root, done = std::move(done)]() mutable { move(id, root, std::move(done)); };
    if (running.busy) return running.waiting.push_back(std::move(again));
    p_.logger.info("log", fmt::format("{}: cancelled the move to {}", running.source.name,
                                      path_of(running.future.root)));
    running.fate = Fate::kDiscard;
    return end(running, std::move(again));
  }
  const auto source = p_.host.place_of(id);
  if (!source || stopped_) return done(ErrorCode::kReplicaNotAvailable);
  if (source->root == root) return done(ErrorCode::kNone);
  // As in Kafka: an offline directory may hold a future directory of this partition.
  if (p_.directories.offline() > 0) return done(ErrorCode::kKafkaStorageError);
  create(id, *source, root, std::move(done));
}

// The files are copied again: nothing says which of their bytes were synced, or whether the log was truncated since.
// The directory is reused, because a node that finds two futures of a partition does not start.
void ReplicaMoves::restart(const TopicPartition& id, const Place& future) {
  const auto source = p_.host.place_of(id);
  if (!source || source->root == future.root || is_moving(id)) return p_.host.discard(future, [] {});
  Move& move = moves_[id];
  move.id = id;
  move.source = *source;
  move.future = future;
  move.deleted = deleted_place_of(*source, p_.random.uuid());
  move.copy = make_replica_copy(p_.directories, *source, move.deleted, future);
  move.stage = Stage::kCopying;
  p_.logger.info("log", fmt::format("{}: moving from {} to {} again", source->name, path_of(source->root),
                                    path_of(future.root)));
  enqueue(move, Duration());
}

void ReplicaMoves::create(const TopicPartition& id, const Place& source, size_t root, Done done) {
  const std::string topic = parse_partition_directory_name(source.name)->topic;
  const Uuid suffix = p_.random.uuid();
  Move& move = moves_[id];
  move.id = id;
  move.source = source;
  move.future = {root, partition_directory_name(topic, id.partition, LogDirectoryKind::kFuture, suffix)};
  move.deleted = deleted_place_of(source, suffix);
  move.copy = make_replica_copy(p_.directories, source, move.deleted, move.future);
  move.busy = true;
  p_.directories.create_future(
      root, topic, id, suffix, [this, &move, root, done = std::move(done)](Status created) mutable {
        if (created) {
          p_.logger.info("log", fmt::format("{}: moving from {} to {}", move.source.name,
                                            path_of(move.source.root), path_of(root)));
          move.stage = Stage::kCopying;
        } else {
          p_.logger.limited(io::Level::kError, "log",
                            fmt::format("{} cannot be moved: {}", move.source.name, created.error().message));
          move.fate = Fate::kKeep;
          if (!p_.directories.may_heal(root)) p_.host.fail_root(root, created.error());
        }
        if (go_on(move)) enqueue(move, Duration());
        done(created ? ErrorCode::kNone : ErrorCode::kKafkaStorageError);
      });
}

// After an operation. False: the move has ended or was replaced, and must not be used any more.
bool ReplicaMoves::go_on(Move& move) {
  move.busy = false;
  if (move.fate != Fate::kGoOn) {
    end(move, [] {});
    return false;
  }
  const TopicPartition id = move.id;
  const std::string future = move.future.name;
  for (io::Task& request : std::exchange(move.waiting, {})) request();
  const auto at = moves_.find(id);
  return at != moves_.end() && at->second.future.name == future && at->second.fate == Fate::kGoOn;
}

void ReplicaMoves::abandon(const TopicPartition& id, Fate fate) {
  const auto at = moves_.find(id);
  if (at == moves_.end() || at->second.fate != Fate::kGoOn) return;
  at->second.fate = fate;
  if (!at->second.busy) end(at->second, [] {});
}

void ReplicaMoves::on_root_failed(size_t root) {
  std::vector<TopicPartition> ids;
  for (const auto& [id, move] : moves_)
    if (move.future.root == root) ids.push_back(id);
  for (const TopicPartition& id : ids) {
    abandon(id, Fate::kKeep);
    p_.host.on_directory_changed(id);  // at once, even if an operation hangs on that disk
  }
}

void ReplicaMoves::stop() {
  stopped_ = true;
  throttle_timer_.cancel();
  std::vector<TopicPartition> ids;
  ids.reserve(moves_.size());
  for (const auto& [id, move] : moves_) ids.push_back(id);
  for (const TopicPartition& id : ids) abandon(id, Fate::kKeep);
}

void ReplicaMoves::end(Move& move, io::Task done) {
  move.busy = true;
  move.timer.cancel();
  std::erase(ready_, move.id);
  io::Task erase = [this, id = move.id, done = std::move(done)]() mutable {
    Move ended = std::move(moves_.extract(id).mapped());
    if (ended.stage >= Stage::kCheckpointing && !stopped_) p_.host.on_directory_changed(id);
    done();
    for (io::Task& request : ended.waiting) request();
  };
  if (move.fate == Fate::kDiscard)
    p_.host.discard(Place(move.future), std::move(erase));
  else
    erase();
}

// ---- taking turns

void ReplicaMoves::enqueue(Move& move, Duration delay) {
  move.timer = p_.lane.after(delay, [this, id = move.id] {
    ready_.push_back(id);
    schedule();
  });
}

void ReplicaMoves::schedule() {
  const int64_t rate = options_.bytes_per_second;
  while (!ready_.empty() && copying_ < options_.threads && !stopped_) {
    charge(0);
    if (debt_bytes_ >= 1) {
      throttle_timer_ =
          p_.lane.after(from_seconds(debt_bytes_ / static_cast<double>(rate)) + std::chrono::milliseconds(1),
                        [this] { schedule(); });
      return;
    }
    Move& move = moves_.at(ready_.front());
    ready_.pop_front();
    copy(move, std::clamp(rate / kThrottledTurnsPerSecond, kMinTurnBytes, kMaxTurnBytes));
  }
}

void ReplicaMoves::charge(int64_t bytes) {
  const Instant now = p_.lane.clock().now();
  const double paid = std::chrono::duration<double>(now - std::exchange(charged_at_, now)).count() *
                      static_cast<double>(options_.bytes_per_second);
  debt_bytes_ = std::max(std::max(debt_bytes_ - paid, 0.0) + static_cast<double>(bytes), 0.0);
  if (options_.bytes_per_second == INT64_MAX) debt_bytes_ = 0;
}

// ---- copying

void ReplicaMoves::copy(Move& move, int64_t bytes) {
  using Progress = std::optional<CopyResult<ReplicaCopy::Progress>>;  // nullopt: the log was not available
  move.busy = true;
  ++copying_;
  charge(bytes);  // in advance, so that turns that begin together keep to the rate
  const auto done = [this, &move, bytes](Progress progress) {
    --copying_;
    charge((progress && *progress ? (*progress)->transferred : 0) - bytes);
    on_copied(move, std::move(progress));
    schedule();
  };
  PartitionLane& lane = lane_of(move);
  io::BlockingPool& pool = p_.directories.pool(move.future.root);
  lane.lane().post([this, &lane, &pool, id = move.id, copy = move.copy, bytes, done] {
    const auto partition = lane.find(id);
    if (!partition || !partition->has_log()) return p_.lane.post([done] { done(std::nullopt); });
    LogDamage& damage = partition->log().damage();
    if (const auto segment = copy->take_suspect()) damage.suspect(*segment);
    if (damage.any()) return p_.lane.post([done] { done(std::nullopt); });  // the move waits for the repair
    pool.call(
        p_.lane, [copy, layout = layout_of(partition->log()), bytes] { return copy->advance(layout, bytes); },
        done);
  });
}

void ReplicaMoves::on_copied(Move& move, std::optional<CopyResult<ReplicaCopy::Progress>> progress) {
  if (progress && !*progress) return on_error(move, progress->error());
  if (!go_on(move)) return;
  if (!progress) return enqueue(move, kMovePollInterval);
  move.progress = **progress;
  if (!move.progress.caught_up)
    return enqueue(move, move.progress.transferred > 0 ? Duration() : kMovePollInterval);
  if (move.stage != Stage::kAnnounced) return announce(move);
  if (!p_.host.is_assigned(move.id, move.future.root)) return enqueue(move, kMovePollInterval);
  swap(move);
}

void ReplicaMoves::announce(Move& move) {
  move.stage = Stage::kCheckpointing;
  move.busy = true;
  p_.host.checkpoint_root(move.future.root, [this, &move](bool written) {
    if (!written && ++move.failed_checkpoints == kMaxFailedCheckpoints)
      return on_error(move, {CopyError::Side::kTarget,
                             {io::IoError::Kind::kNoSpace, "its checkpoint files cannot be written"}});
    if (!go_on(move)) return;
    enqueue(move, written ? Duration() : kMoveRetryBackoff);
    if (!written) return;
    move.stage = Stage::kAnnounced;
    p_.host.on_directory_changed(move.id);
  });
}

void ReplicaMoves::swap(Move& move) {
  move.busy = true;
  const ReplicaSwap::Parts parts{lane_of(move), p_.directories.pool(move.source.root),
                                 p_.directories.pool(move.future.root), move.id, move.copy};
  ++copying_;  // also bounds how many partitions are paused at a time
  parts.lane.lane().post([this, &move, parts] {
    ReplicaSwap::start(parts, [this, &move](ReplicaSwap::Outcome outcome) {
      p_.lane.post([this, &move, outcome = std::move(outcome)] {
        --copying_;
        charge(outcome.transferred);
        on_swapped(move, outcome);
        schedule();
      });
    });
  });
}

void ReplicaMoves::on_swapped(Move& move, const ReplicaSwap::Outcome& outcome) {
  if (!outcome.renaming_began) {
    if (outcome.error) return on_error(move, *outcome.error);
    if (go_on(move)) enqueue(move, kMovePollInterval);
    return;
  }
  // A removed partition's directory is deleted wherever its log is now.
  const bool removed = std::exchange(move.fate, Fate::kKeep) == Fate::kDiscard;
  if (outcome.error) {
    const bool source = outcome.error->side == CopyError::Side::kSource;
    p_.host.fail_root(source ? move.source.root : move.future.root,
                      io::IoError(outcome.error->error).to_error());
    if (!removed && p_.host.place_of(move.id)) p_.host.lose(move.id);
  } else {
    p_.logger.info("log", fmt::format("{}: moved from {} to {}", move.source.name, path_of(move.source.root),
                                      path_of(move.future.root)));
    p_.directories.on_moved_away(move.source.root);
    p_.host.on_moved(move.id, {move.future.root, move.source.name}, move.deleted);
  }
  go_on(move);
}

// The source is intact, and the partition goes on there.
void ReplicaMoves::on_error(Move& move, const CopyError& error) {
  const Shortage shortage = shortage_of(error.error);
  if (move.fate == Fate::kGoOn && shortage == Shortage::kDescriptors) {
    p_.logger.limited(io::Level::kWarn, "log",
                      fmt::format("{}: the move will be retried: {}", move.source.name, error.error.message));
  } else if (move.fate == Fate::kGoOn) {
    p_.logger.error("log", fmt::format("{}: gave up the move to {}: {}", move.source.name,
                                       path_of(move.future.root), error.error.message));
    const bool disk_works =
        shortage == Shortage::kDiskSpace || error.error.kind == io::IoError::Kind::kExists;
    move.fate = disk_works ? Fate::kDiscard : Fate::kKeep;
    if (!disk_works)
      p_.host.fail_root(error.side == CopyError::Side::kSource ? move.source.root : move.future.root,
                        io::IoError(error.error).to_error());
  }
  if (go_on(move)) enqueue(move, kMoveRetryBackoff);
}

// ---- what others ask

std::optional<size_t> ReplicaMoves::checkpointed_root(const TopicPartition& id) const {
  const auto at = moves_.find(id);
  if (at == moves_.end() || at->second.stage < Stage::kCheckpointing) return std::nullopt;
  const size_t root = at->second.future.root;
  return p_.directories.failed(root) ? std::nullopt : std::optional(root);
}

std::optional<size_t> ReplicaMoves::announced_root(const TopicPartition& id) const {
  const auto at = moves_.find(id);
  if (at == moves_.end() || at->second.stage != Stage::kAnnounced || at->second.fate != Fate::kGoOn)
    return std::nullopt;
  return at->second.future.root;
}

std::map<TopicPartition, size_t> ReplicaMoves::targets() const {
  std::map<TopicPartition, size_t> all;
  for (const auto& [id, move] : moves_) all[id] = move.future.root;
  return all;
}

std::vector<ReplicaMoves::Future> ReplicaMoves::futures() const {
  std::vector<Future> all;
  for (const auto& [id, move] : moves_)
    if (move.fate == Fate::kGoOn)
      all.push_back({id, move.future.root, move.progress.size, move.progress.end});
  return all;
}

}  // namespace moldau
