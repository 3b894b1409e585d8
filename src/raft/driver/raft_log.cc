#include "raft/driver/raft_log.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/cluster_metadata.h"
#include "log/state/segment_names.h"
#include "raft/driver/raft_directory.h"
#include "raft/driver/voter_records.h"
#include "record/batch_header.h"

namespace moldau {
namespace {

// For changes that no acknowledgement depends on. Until then, the page cache covers a crash of the process.
constexpr Duration kFlushedEndSyncDelay = std::chrono::seconds(1);
constexpr Duration kReopenRetry = std::chrono::milliseconds(200);

// The last record of an empty log is that of the snapshot before it.
OffsetAndEpoch end_of(const Log& log, const std::vector<SnapshotInfo>& snapshots) {
  LeaderEpoch epoch{0};
  if (!snapshots.empty() && snapshots.back().id.offset == log.log_end()) epoch = snapshots.back().id.epoch;
  const auto latest = log.leader_epochs().latest();
  return {log.log_end(), latest ? std::max(latest->epoch, epoch) : epoch};
}

Result<std::unique_ptr<Log>> open_log(io::Runtime& runtime, const RaftOptions& options,
                                      const std::vector<SnapshotInfo>& snapshots) {
  LogOpen how;
  how.directory = raft_directory(options.metadata_log_dir);
  how.options.segment_bytes = options.segment_bytes;
  how.options.segment_ms = options.segment_ms;
  how.options.retention_ms = -1;  // snapshots decide what is deleted
  how.options.retention_bytes = -1;
  how.never_compacted = true;
  how.manifest_scope = ManifestScope::kOnlyDamage;
  how.now_ms = runtime.clock().wall_ms();
  // The records of the newest snapshot are not needed from the log: recovery starts after them.
  if (!snapshots.empty()) how.recovery_point = snapshots.back().id.offset;
  TRY_ASSIGN(std::unique_ptr<Log> log, Log::open(runtime.files(), runtime.logger(), how));
  const Offset start = log->log_start();
  if (snapshots.empty()) {
    if (start == Offset(0)) return log;
    return fail(ErrorCode::kKafkaStorageError,
                fmt::format("the metadata log begins at offset {} and no snapshot has the earlier records. "
                            "Restore {}",
                            start.value, how.directory));
  }
  const OffsetAndEpoch newest = snapshots.back().id;
  if (start > newest.offset)
    return fail(
        ErrorCode::kKafkaStorageError,
        fmt::format("the metadata log begins at offset {}, the newest snapshot ends at {}. Restore {}",
                    start.value, newest.offset.value, how.directory));
  // A follower had fetched a snapshot but not yet truncated its log, which is shorter or has a tail of an earlier epoch.
  const auto latest = log->leader_epochs().latest();
  // Or the snapshot was ahead of the log's flush, and a power loss has left a hole there before a later segment.
  const bool torn = std::ranges::any_of(log->damage().ranges(), [&](const DamagedRange& range) {
    return range.first <= newest.offset && newest.offset < range.end;
  });
  if (torn || log->log_end() < newest.offset || (latest && latest->epoch < newest.epoch))
    TRY(log->truncate_fully_and_start_at(newest.offset, how.now_ms));
  return log;
}

}  // namespace

OffsetAndEpoch RaftLog::Recovered::end() const {
  return end_of(*log, snapshots);
}

Offset RaftLog::Recovered::committed() const {
  return snapshots.empty() ? log->log_start() : snapshots.back().id.offset;
}

CommittedEnd RaftLog::Recovered::committed_end() const {
  const CommittedEnd stored{flushed.committed_at_open(), flushed.disputed_at_open()};
  std::optional<OffsetAndEpoch> epoch_end;
  if (const auto found = log->end_offset_for_epoch(stored.end.epoch))
    epoch_end = OffsetAndEpoch{found->end_offset, found->epoch};
  return restore_committed_end(stored, epoch_end, snapshots.empty() ? OffsetAndEpoch{} : snapshots.back().id);
}

Result<RaftLog::Recovered> RaftLog::recover(io::Runtime& runtime, const RaftOptions& options) {
  io::FileSystem& files = runtime.files();
  const std::string directory = raft_directory(options.metadata_log_dir);
  TRY_ASSIGN(std::vector<SnapshotInfo> snapshots, recover_snapshots(files, directory, Offset(0)));
  TRY_ASSIGN(std::unique_ptr<Log> log, open_log(runtime, options, snapshots));
  TRY_ASSIGN(snapshots, recover_snapshots(files, directory, log->log_start()));
  TRY_ASSIGN(VoterHistory history, load_voter_history(files, directory, options, snapshots, *log));
  auto flushed = FlushedEnd::open(files, directory);
  if (!flushed) return std::unexpected(std::move(flushed).error().to_error());
  return Recovered{std::move(log), std::move(snapshots), std::move(history), std::move(*flushed)};
}

RaftLog::RaftLog(RaftCore& core, Recovered recovered, Events events)
    : core_(core),
      events_(std::move(events)),
      directory_(raft_directory(core.options.metadata_log_dir)),
      end_(recovered.end()),
      durable_(recovered.log->recovery_point()),
      committed_(recovered.committed()),
      committed_end_(recovered.committed_end()),
      start_while_detached_(recovered.log->log_start()),
      snapshots_(std::move(recovered.snapshots)),
      history_(std::move(recovered.history)),
      flushed_(std::move(recovered.flushed)) {
  own(std::move(recovered.log));
}

void RaftLog::own(std::unique_ptr<Log> opened) {
  owner_.emplace(LogOwner::Parts{core_.lane, core_.runtime.metadata_pool(), core_.runtime.logger(), files_,
                                 [this](const Status& status) { on_flushed(status); }},
                 std::move(opened));
  owner_->on_damage([this] {
    if (!on_damage_ && !core_.running()) return;  // MetadataRepair looks when it is created
    if (const auto ranges = log().damage().ranges(); !ranges.empty())
      report_damage(ranges.front().first, ranges.front().reason);
    else if (log().damage().needs_local_repair())
      report_damage(start(), "an index is damaged");
  });
}

FetchPosition RaftLog::check_position(const OffsetAndEpoch& from) const {
  LeaderLog known{.start = start(), .end_of_epoch = end_};
  if (const auto end = log().end_offset_for_epoch(from.epoch))
    known.end_of_epoch = {end->end_offset, end->epoch};
  if (!snapshots_.empty()) {
    known.oldest_snapshot = snapshots_.front().id;
    known.newest_snapshot = snapshots_.back().id;
  }
  return check_fetch_position(known, from);
}

// ---- appending

Status RaftLog::append_as_leader(Buffer batch) {
  const Offset base = end_.offset;
  TRY(log().append_as_leader(batch.span(), {.origin = AppendOrigin::kRaftLeader,
                                            .leader_epoch = core_.quorum.epoch(),
                                            .now_ms = core_.wall_ms()}));
  on_log_end();
  core_.meter.on_append(base, end_.offset, core_.now());
  if (BatchHeader(batch.data()).is_control()) note_voters(batch);
  appended_.push_back({base, std::move(batch)});
  flush_soon();
  return {};
}

Status RaftLog::append_as_follower(Bytes batches, LeaderEpoch epoch) {
  TRY(log().append_as_follower(
      batches, {.origin = AppendOrigin::kReplication, .leader_epoch = epoch, .now_ms = core_.wall_ms()}));
  core_.meter.on_fetched(log().log_end() - end_.offset, core_.now());
  on_log_end();
  note_voters(batches);
  flush_soon();
  return {};
}

void RaftLog::on_log_end() {
  end_ = end_of(log(), snapshots_);
  core_.quorum.on_log_end(end_, flushed_end());
}

void RaftLog::note_voters(Bytes batches) {
  if (const Status noted = note_voter_records(batches, history_); !noted) return core_.fault(noted.error());
  update_voters();
}

void RaftLog::update_voters() {
  Quorum& quorum = core_.quorum;
  const bool leaving = history_.is_leaving({core_.options.node_id, core_.options.directory_id}, committed_);
  const bool same = quorum.voters() == history_.voters() && quorum.is_dynamic() == history_.is_dynamic();
  if (same && quorum.is_leaving() == leaving) return;
  if (!same) {
    std::vector<int32_t> ids;
    for (const BrokerId id : history_.voters().ids()) ids.push_back(id.value);
    core_.log(io::Level::kInfo, fmt::format("the voters are {}", fmt::join(ids, ", ")));
  }
  for (const auto& [id, voter] : history_.voters().nodes()) core_.observers.forget(voter.key);
  quorum.set_voters(history_.voters(), history_.is_dynamic(), leaving, core_.now());
}

void RaftLog::commit(Offset high_watermark) {
  committed_ = std::max(committed_, high_watermark);
  if (committed_ > committed_end_.end.offset && owner_->attached())
    if (const auto epoch = log().leader_epochs().epoch_for_offset(committed_ - int64_t{1}))
      set_committed_end({{committed_, *epoch}});
  core_.meter.on_commit(committed_, core_.now());
  update_voters();
}

void RaftLog::set_committed_end(const CommittedEnd& committed) {
  committed_end_ = committed;
  flushed_.write_committed(committed.end, committed.disputed);
  sync_flushed_end_later();
}

void RaftLog::refuse_leader(const std::string& evidence) {
  set_committed_end({committed_end_.end, true});
  const EpochLeader leader = core_.quorum.leader();
  core_.fault(
      {ErrorCode::kKafkaStorageError,
       fmt::format(
           "refusing to follow controller {0}, the leader of epoch {1}: this node's metadata log is "
           "committed up to offset {2} (epoch {3}), but {4}. That controller, or one that "
           "elected it, may have started with an empty or outdated disk. If it is the only "
           "controller and its disk still exists, start it with that disk. Otherwise move "
           "__cluster_metadata-0 away on that controller and on every node that follows it, and run "
           "moldau quorum recover with this node's copy "
           "(docs/runbooks/lost-quorum.md). Only if the leader's metadata is the right one, move {5} out "
           "of its log directory and start this node again",
           leader.leader.value, leader.epoch.value, committed_end_.end.offset.value,
           committed_end_.end.epoch.value, evidence, directory_)});
}

std::optional<Buffer> RaftLog::take_appended(Offset base) {
  while (!appended_.empty() && appended_.front().base < base) appended_.pop_front();
  if (appended_.empty() || appended_.front().base > base) return std::nullopt;
  Buffer batch = std::move(appended_.front().batch);
  appended_.pop_front();
  return batch;
}

// In a later task, so that operations which arrive together share a sync and a response to the followers.
void RaftLog::flush_soon() {
  if (std::exchange(flush_posted_, true)) return;
  core_.lane.post(core_.guard([this] {
    flush_posted_ = false;
    if (core_.ended()) return;
    owner_->flush();
    events_.on_appended();
  }));
}

void RaftLog::on_flushed(const Status& status) {
  if (!status) {
    if (log().fenced()) return core_.fault(status.error());
    if (!core_.ended())
      core_.log_limited(io::Level::kWarn,
                        "retrying the sync of the metadata log in 1 s: " + status.error().message);
    return;
  }
  witness_flush();
}

// WitnessedBeforeAcknowledged. The sync is a task of the log, so it ends before any truncation.
void RaftLog::witness_flush() {
  const Offset end = std::max(durable_, log().recovery_point());
  note_flushed_end(end);
  if (!shares_the_vote()) return on_durable(end);
  owner_->call(
      [flushed = flushed_] { return flushed.sync(); },
      [this, end](const Status& synced) { synced ? on_durable(end) : witness_again(synced.error()); });
}

// Opens the file again, because a full disk may have prevented its creation.
void RaftLog::witness_again(const Error& error) {
  core_.retry_or_fault(error, [this, error] {
    if (!available()) return witness_again(error);
    owner_->call([&files = core_.runtime.files(),
                  directory = directory_] { return FlushedEnd::open(files, directory); },
                 [this](io::IoResult<FlushedEnd> opened) {
                   if (!opened) return witness_again(std::move(opened).error().to_error());
                   opened->set(flushed_end());
                   flushed_ = *std::move(opened);
                   witness_flush();
                 });
  });
}

// The leader may make any controller a voter, and then counts the offset of its last fetch.
bool RaftLog::shares_the_vote() const {
  if (!core_.quorum.is_voter()) return !core_.options.own_endpoints.empty();
  return core_.quorum.voters().nodes().size() > 1;
}

void RaftLog::on_durable(Offset end) {
  durable_ = std::max(durable_, end);
  core_.enter([this] {
    core_.quorum.on_durable(durable_);
    events_.on_durable();
  });
}

// Offset 0 if the log does not know the epoch there.
OffsetAndEpoch RaftLog::with_epoch(Offset end) const {
  if (end == end_.offset) return end_;
  const auto epoch = log().leader_epochs().epoch_for_offset(end - int64_t{1});
  return epoch ? OffsetAndEpoch{end, *epoch} : OffsetAndEpoch{};
}

void RaftLog::note_flushed_end(Offset end) {
  if (is_up_to_date(flushed_end(), with_epoch(end))) return;
  flushed_.set(with_epoch(end));
  sync_flushed_end_later();
}

void RaftLog::sync_flushed_end_later() {
  if (flushed_sync_) return;
  flushed_sync_ = core_.lane.after(kFlushedEndSyncDelay, [this] {
    flushed_sync_.cancel();
    if (!core_.ended()) core_.in_pool([flushed = flushed_] { return flushed.sync(); }, [](const Status&) {});
  });
}

// ---- truncation

// Runs `input` with exclusive access. If the driver ends first, close() releases the log.
void RaftLog::acquire(io::Task input) {
  owner_->acquire(LogOwner::Purpose::kTruncation, [this, input = std::move(input)]() mutable {
    if (core_.ended()) return owner_->release();
    core_.enter(std::move(input));
  });
}

// Other inputs wait until `then` has brought the derived state in line with the log.
void RaftLog::run_truncation(const OffsetAndEpoch& new_end, LogOwner::Operation operation, io::Task then) {
  core_.suspend_input();
  start_while_detached_ = start();
  // Otherwise a crash would make the truncation look like damage.
  if (!lacks_records() && is_up_to_date(flushed_end(), new_end)) flushed_.set(new_end);
  auto synced_first = [flushed = flushed_, operation = std::move(operation)](Log& log, WallMs now) mutable {
    (void)flushed.sync();
    return operation(log, now);
  };
  owner_->run_detached(std::move(synced_first), LogOwner::RetryOn::kAnyShortage,
                       [this, then = std::move(then)](const Status& status) mutable {
                         if (!status && !(core_.ended() && is_shortage(status.error())))
                           core_.fault(status.error());
                         owner_->release();
                         if (core_.ended()) return;
                         then();
                         note_flushed_end(durable_);
                         owner_->flush();
                         events_.on_released();
                         core_.resume_input();
                       });
}

void RaftLog::truncate(LeaderEpoch epoch, const OffsetAndEpoch& diverging) {
  acquire([this, epoch, diverging] {
    if (core_.quorum.role() != Quorum::Role::kFollower || core_.quorum.epoch() != epoch)
      return owner_->release([this] { events_.on_released(); });
    Offset to = diverging.offset;
    if (const auto own = log().end_offset_for_epoch(diverging.epoch)) to = std::min(to, own->end_offset);
    if (to < std::max(committed_, committed_end_.end.offset)) {
      owner_->release();
      return refuse_leader(fmt::format("the leader's log diverges from it at offset {}", to.value));
    }
    core_.log(io::Level::kInfo,
              fmt::format("truncating the metadata log to offset {}: it diverges from the leader's log "
                          "(epoch {})",
                          to.value, epoch.value));
    run_truncation(
        with_epoch(to), [to](Log& log, WallMs now) { return log.truncate_to(to, now); },
        [this] {
          on_log_end();  // below `to`, if that was inside a batch
          while (!appended_.empty() && appended_.back().base >= end_.offset) appended_.pop_back();
          history_.truncate_to(end_.offset);
          update_voters();
          durable_ = std::min(durable_, end_.offset);
          core_.quorum.on_durable(durable_);
          events_.on_diverged();
        });
  });
}

// This node can't have become the leader meanwhile, because its log lacks committed records.
void RaftLog::restart_after(LeaderEpoch epoch, const SnapshotInfo& snapshot, io::Task done) {
  const Offset start = snapshot.id.offset;
  io::Task install = [this, epoch, snapshot, start, done = std::move(done)]() mutable {
    snapshots_.push_back(snapshot);
    remove_snapshots_before(snapshot.id);  // the log won't reach back to them
    appended_.clear();
    on_log_end();
    history_.truncate_to(kBootstrapVotersOffset);
    add_snapshot_voters(snapshot, history_);
    update_voters();
    durable_ = end_.offset;
    committed_ = std::max(committed_, start);
    set_committed_end({snapshot.id});
    done();
    core_.quorum.on_durable(durable_);
    core_.quorum.on_committed(epoch, start);
  };
  acquire([this, id = snapshot.id, install = std::move(install)]() mutable {
    run_truncation(
        id, [id](Log& log, WallMs now) { return log.truncate_fully_and_start_at(id.offset, now); },
        std::move(install));
  });
}

// ---- retention

void RaftLog::add_snapshot(const SnapshotInfo& snapshot, Offset delivered) {
  if (reopening_ || (!snapshots_.empty() && snapshot.id < snapshots_.back().id)) return;
  if (!snapshots_.empty() && snapshot.id == snapshots_.back().id) snapshots_.pop_back();  // written again
  ++snapshots_written_;
  snapshots_.push_back(snapshot);
  if (core_.ended() || damaged_ || !owner_->attached()) return;  // the next snapshot catches up
  if (const auto keep = first_snapshot_to_keep()) {
    history_.forget_before(keep->offset - int64_t{1});
    delete_segments(keep->offset, delivered);
    remove_snapshots_before(*keep);
  }
}

std::optional<OffsetAndEpoch> RaftLog::first_snapshot_to_keep() const {
  const RaftOptions& options = core_.options;
  int64_t total = log().size();
  for (const SnapshotInfo& snapshot : snapshots_) total += snapshot.size;
  const WallMs now = core_.wall_ms();
  size_t keep = 0;
  for (; keep + 1 < snapshots_.size(); ++keep) {
    const bool too_old =
        options.retention_ms >= 0 && ms_between(snapshots_[keep].last_timestamp, now) > options.retention_ms;
    const bool too_large = options.retention_bytes >= 0 && total > options.retention_bytes;
    if (!too_old && !too_large) break;
    total -= snapshots_[keep].size;
  }
  if (keep == 0) return std::nullopt;
  return snapshots_[keep].id;
}

// After a crash in between, the next start or snapshot continues.
void RaftLog::delete_segments(Offset start, Offset delivered) {
  if (deleting_segments_ || !available()) return;
  if (const auto moved = log().advance_log_start(start, delivered, "a snapshot has the records"); !moved)
    return retention_failed(moved.error());
  auto scan = log().prepare_retention(core_.wall_ms(), delivered);
  if (!scan) return;
  deleting_segments_ = true;
  owner_->run_work(std::move(scan), [this](std::unique_ptr<RetentionScan> found) {
    auto removal = log().complete_retention(std::move(found), core_.wall_ms());
    deleting_segments_ = false;
    if (!removal) return retention_failed(removal.error());
    if (*removal) remove_segments(std::move(*removal));
  });
}

void RaftLog::remove_segments(const std::shared_ptr<SegmentRemoval>& removal) {
  deleting_segments_ = true;
  owner_->run([removal] { removal->rename(); },
              [this, removal] {
                deleting_segments_ = false;
                if (const Status done = log().complete_removal(*removal); !done)
                  return retention_failed(done.error());
                owner_->run([removal] { removal->remove(); }, [] {});
              });
}

void RaftLog::retention_failed(const Error& error) {
  if (!is_shortage(error) || log().fenced()) return core_.fault(error);
  core_.log_limited(io::Level::kWarn, "old metadata segments stay until the next snapshot: " + error.message);
}

void RaftLog::remove_snapshots_before(const OffsetAndEpoch& keep) {
  std::vector<OffsetAndEpoch> old;
  for (const SnapshotInfo& snapshot : snapshots_)
    if (snapshot.id < keep) old.push_back(snapshot.id);
  if (old.empty()) return;
  std::erase_if(snapshots_, [&](const SnapshotInfo& snapshot) { return snapshot.id < keep; });
  core_.log(io::Level::kInfo,
            fmt::format("deleting {} snapshots that end before offset {}", old.size(), keep.offset.value));
  core_.in_pool(
      [&files = core_.runtime.files(), directory = directory_, old = std::move(old)] {
        Status status;
        for (const OffsetAndEpoch& id : old)
          if (Status removed = remove_snapshot(files, directory, id); !removed) status = std::move(removed);
        return status;
      },
      [this](const Status& status) {
        if (!status) core_.log(io::Level::kWarn, status.error().message);
      });
}

// ---- damage

void RaftLog::read_intact(const Read& read, ReadDone done, const std::shared_ptr<ColdRead>& answered) {
  const auto failed = [this, from = read.from](Error error) {
    const bool unreadable =
        error.code == ErrorCode::kCorruptMessage || error.code == ErrorCode::kKafkaStorageError;
    if (unreadable && !lacks_descriptors(error) && !log().fenced() && from >= start()) {
      report_damage(from, error.message);
      error.code = ErrorCode::kCorruptMessage;
    }
    return std::unexpected(std::move(error));
  };
  const auto found = log().read({.offset = read.from,
                                 .max_bytes = read.max_bytes,
                                 .min_one_message = true,
                                 .upper_bound = std::min(read.end, end_.offset)},
                                answered);
  if (!found) return done(failed(found.error()));
  if (found->cold)
    return owner_->run([cold = found->cold] { cold->run(); },
                       [this, read, cold = found->cold, done = std::move(done)]() mutable {
                         read_intact(read, std::move(done), cold);
                       });
  const io::FileRange& range = found->range;
  if (range.length == 0) return done(failed({ErrorCode::kCorruptMessage, "the batch is missing"}));
  auto load = [range, cache = read.cache] {
    return read_file_part(*range.file, range.position, range.length, cache);
  };
  auto check = [this, range, read, failed, done = std::move(done)](io::IoResult<Buffer> bytes) mutable {
    if (!bytes) return done(failed(std::move(bytes).error().to_error()));
    Offset base = read.from;
    if (read.inside_batch && bytes->size() >= kBatchHeaderSize)
      base = std::min(base, BatchHeader(bytes->data()).base_offset());
    const IntactPrefix intact = intact_prefix(*bytes, base, log().leader_epochs());
    // If the next batch contradicts a first one that begins earlier, the first one's offset is damaged.
    if (intact.bytes == 0 || (base != read.from && !intact.flaw.empty()))
      return done(failed({ErrorCode::kCorruptMessage, intact.flaw}));
    done(Intact{{range.file, range.position, static_cast<int64_t>(intact.bytes)},
                bytes->slice(0, intact.bytes),
                intact.next});
  };
  if (read.at_once_if_cached && range.file->cached(range.position, range.length)) return check(load());
  owner_->call(std::move(load), std::move(check));
}

// Not in metadata_pool(): the log's syncs must not wait behind a large snapshot.
void RaftLog::check_snapshot(const OffsetAndEpoch& id, PageCache cache, LogOwner::Done done) {
  std::string path = directory_ + "/" + snapshot_name(id);
  core_.runtime.pool().call(
      core_.lane,
      [&files = core_.runtime.files(), path, cache] { return find_snapshot_flaw(files, path, cache); },
      core_.guard([this, id, path, done = std::move(done)](io::IoResult<std::string> flaw) mutable {
        if (flaw && flaw->empty()) return done({});
        if (!flaw && flaw.error().kind != io::IoError::Kind::kFailed)
          return done(std::unexpected(std::move(flaw).error().to_error()));
        if (std::ranges::find(snapshots_, id, &SnapshotInfo::id) != snapshots_.end())
          report({std::string(kClusterMetadataTopic), PartitionId(0), Offset(0), id.offset - int64_t{1}, path,
                  flaw ? *flaw : flaw.error().message});
        done(fail(ErrorCode::kSnapshotNotFound));
      }));
}

void RaftLog::report_damage(Offset at, const std::string& cause) {
  Offset base = at;
  for (const Log::SegmentInfo& segment : log().segments())
    if (segment.base <= at) base = segment.base;
  report({std::string(kClusterMetadataTopic), PartitionId(0), at, at,
          directory_ + "/" + offset_file_name(base, kLogSuffix), cause});
}

void RaftLog::report(const ports::Damage& damage) {
  if (core_.ended()) return;
  if (!on_damage_)
    return core_.fault({ErrorCode::kKafkaStorageError, damage.file + " is damaged: " + damage.cause});
  damaged_ = true;
  on_damage_(damage);
}

void RaftLog::reopen(FileRepair repair, io::Task done) {
  core_.resign(core_.quorum.epoch(), "its metadata log is damaged");
  acquire([this, repair = std::move(repair), done = std::move(done)]() mutable {
    core_.quorum.resign(core_.now());  // it may have been elected meanwhile
    core_.suspend_input();
    reopening_ = true;
    run_reopen(std::move(repair), std::move(done));
  });
}

void RaftLog::run_reopen(FileRepair repair, io::Task done) {
  if (core_.ended()) return;
  auto work = [&runtime = core_.runtime, options = core_.options, repair,
               flushed = flushed_end()]() -> Result<Recovered> {
    TRY(repair(flushed));
    return recover(runtime, options);
  };
  core_.in_pool(std::move(work), [this, repair = std::move(repair),
                                  done = std::move(done)](Result<Recovered> recovered) mutable {
    if (core_.ended()) return;
    if (!recovered) {
      const Error& error = recovered.error();
      if (!is_shortage(error)) return core_.fault(error);
      core_.log_limited(io::Level::kWarn, "retrying the repair of the metadata log: " + error.message);
      reopen_retry_ = core_.lane.after(kReopenRetry,
                                       [this, repair = std::move(repair), done = std::move(done)]() mutable {
                                         run_reopen(std::move(repair), std::move(done));
                                       });
      return;
    }
    reopening_ = damaged_ = false;
    durable_ = recovered->log->recovery_point();
    committed_end_ = recovered->committed_end();
    snapshots_ = std::move(recovered->snapshots);
    history_ = std::move(recovered->history);
    flushed_ = std::move(recovered->flushed);
    appended_.clear();
    own(std::move(recovered->log));
    on_log_end();
    committed_ = std::min(committed_, end_.offset);
    update_voters();
    done();
    owner_->flush();
    events_.on_durable();
    events_.on_released();
    core_.resume_input();
  });
}

void RaftLog::forget_lost_records() {
  flushed_.set(with_epoch(std::max(durable_, log().recovery_point())));
  sync_flushed_end_later();
  on_log_end();
}

// ---- the end

void RaftLog::close(io::Task done) {
  if (owner_->retiring()) return;
  if (reopening_) return core_.when_pool_idle(std::move(done));  // the open log must write nothing more
  if (owner_->state() == LogOwner::State::kExclusive) owner_->release();  // its input will never run
  owner_->retire([this, done = std::move(done)]() mutable {
    core_.when_pool_idle([this, done = std::move(done)]() mutable {
      start_while_detached_ = start();
      core_.runtime.metadata_pool().run(
          core_.lane,
          [log = owner_->take(), flushed = flushed_, now = core_.wall_ms()] {
            (void)log->close(now);
            (void)flushed.sync();
          },
          core_.guard(std::move(done)));
    });
  });
}

}  // namespace moldau
