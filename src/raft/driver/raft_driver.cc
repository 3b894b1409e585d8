#include "raft/driver/raft_driver.h"

#include "base/assert.h"
#include "raft/driver/control_batches.h"
#include "raft/driver/raft_directory.h"
#include "raft/driver/voter_records.h"
#include "record/batch_builder.h"

namespace moldau {
namespace {

constexpr Duration kFlushAgainAfter = std::chrono::seconds(1);
constexpr Duration kDescriptorRetry = std::chrono::milliseconds(100);

LogOptions log_options(const RaftOptions& options) {
  LogOptions log;
  log.segment_bytes = options.segment_bytes;
  log.segment_ms = options.segment_ms;
  log.retention_ms = -1;  // what goes is decided by snapshots
  log.retention_bytes = -1;
  return log;
}

// Kafka accepts 0 for these keys. With 0 no election could finish, and every retry would spin.
RaftOptions with_minimum_times(RaftOptions options) {
  constexpr Duration kMinTimeout = std::chrono::milliseconds(100);
  constexpr Duration kMinBackoff = std::chrono::milliseconds(10);
  for (Duration* timeout :
       {&options.times.election_timeout, &options.times.fetch_timeout, &options.request_timeout})
    *timeout = std::max(*timeout, kMinTimeout);
  options.times.retry_backoff = std::max(options.times.retry_backoff, kMinBackoff);
  options.segment_ms = std::max<int64_t>(options.segment_ms, 1);
  return options;
}

// Where the log ends; the last record of an empty one is that of the snapshot before it.
OffsetAndEpoch end_of(const Log& log, const std::vector<SnapshotInfo>& snapshots) {
  LeaderEpoch epoch{0};
  if (!snapshots.empty() && snapshots.back().id.offset == log.log_end()) epoch = snapshots.back().id.epoch;
  const auto latest = log.leader_epochs().latest();
  return {log.log_end(), latest ? std::max(latest->epoch, epoch) : epoch};
}

// Chance for the quorum's timeouts.
Xoshiro::State seed_from(io::Random& random) {
  return {random.next() | 1, random.next(), random.next(), random.next()};
}

// What the newest snapshot contains was committed, thus synced: recovery begins behind it.
LogOpen how_to_open(const RaftOptions& options, const std::vector<SnapshotInfo>& snapshots, WallMs now) {
  LogOpen how;
  how.directory = raft_directory(options.metadata_log_dir);
  how.options = log_options(options);
  how.now_ms = now;
  if (!snapshots.empty()) how.recovery_point = snapshots.back().id.offset;
  return how;
}

Result<std::unique_ptr<Log>> open_log(io::Runtime& runtime, const RaftOptions& options,
                                      const std::string& directory,
                                      const std::vector<SnapshotInfo>& snapshots) {
  const LogOpen how = how_to_open(options, snapshots, runtime.clock().wall_ms());
  TRY_ASSIGN(std::unique_ptr<Log> log, Log::open(runtime.files(), runtime.logger(), how));
  if (snapshots.empty()) {
    if (log->log_start() > Offset(0))
      return fail(ErrorCode::kKafkaStorageError,
                  "the metadata log begins at offset " + std::to_string(log->log_start().value) +
                      " and no snapshot has the earlier records. Restore " + directory);
    return log;
  }
  const OffsetAndEpoch newest = snapshots.back().id;
  if (log->log_start() > newest.offset)
    return fail(ErrorCode::kKafkaStorageError,
                "the metadata log begins at offset " + std::to_string(log->log_start().value) +
                    ", the newest snapshot ends at " + std::to_string(newest.offset.value) + ". Restore " +
                    directory);
  // A follower that had fetched a snapshot and hadn't cut its log yet: that is shorter, or has a tail of an earlier epoch.
  const auto latest = log->leader_epochs().latest();
  if (log->log_end() < newest.offset || (latest && latest->epoch < newest.epoch))
    TRY(log->truncate_fully_and_start_at(newest.offset, how.now_ms));
  return log;
}

}  // namespace

struct RaftDriver::Life {};

Result<std::unique_ptr<RaftDriver>> RaftDriver::open(io::Runtime& runtime, const RaftOptions& configured) {
  const RaftOptions options = with_minimum_times(configured);
  io::FileSystem& files = runtime.files();
  const std::string directory = raft_directory(options.metadata_log_dir);
  bool lost_log = false;
  if (options.cluster_id && !options.own_endpoints.empty()) {
    TRY_ASSIGN(lost_log, is_metadata_log_lost(files, options.metadata_log_dir));
  }
  TRY((lost_log ? create_raft_directory : prepare_raft_directory)(files, options.metadata_log_dir));
  TRY_ASSIGN(const std::optional<ElectionState> stored, read_election_state(files, options.metadata_log_dir));
  TRY_ASSIGN(std::vector<SnapshotInfo> snapshots, recover_snapshots(files, directory, Offset(0)));
  TRY_ASSIGN(std::unique_ptr<Log> log, open_log(runtime, options, directory, snapshots));
  TRY_ASSIGN(snapshots, recover_snapshots(files, directory, log->log_start()));
  TRY_ASSIGN(VoterHistory history, load_voter_history(files, directory, options, snapshots, *log));
  Quorum::Start start{
      .self = {options.node_id, options.directory_id},
      .voters = history.voters(),
      .dynamic_voters = history.is_dynamic(),
      .leaving = history.is_leaving({options.node_id, options.directory_id},
                                    snapshots.empty() ? log->log_start() : snapshots.back().id.offset),
      .bootstrap = options.bootstrap,
      .listener = options.listener,
      .fresh = !options.cluster_id && !history.is_dynamic(),
      .lost_log = lost_log,
      .times = options.times,
      .seed = seed_from(runtime.random())};
  TRY_ASSIGN(Quorum quorum,
             Quorum::restore(std::move(start), stored, end_of(*log, snapshots), runtime.clock().now()));
  std::unique_ptr<RaftDriver> driver(new RaftDriver(runtime, options, std::move(quorum), std::move(history),
                                                    std::move(log), std::move(snapshots)));
  driver->lost_log_ = lost_log;
  return driver;
}

RaftDriver::RaftDriver(io::Runtime& runtime, const RaftOptions& options, Quorum quorum, VoterHistory history,
                       std::unique_ptr<Log> log, std::vector<SnapshotInfo> snapshots)
    : runtime_(runtime),
      lane_(runtime.control_lane()),
      options_(options),
      directory_(raft_directory(options.metadata_log_dir)),
      quorum_(std::move(quorum)),
      history_(std::move(history)),
      log_(std::move(log)),
      snapshots_(std::move(snapshots)),
      life_(std::make_shared<Life>()),
      cluster_(options.cluster_id),
      end_(end_of(*log_, snapshots_)),
      durable_(log_->recovery_point()) {}

RaftDriver::~RaftDriver() {
  if (attached_ && log_) log_->detach();
}

void RaftDriver::in_pool(io::Task work, io::Task done) {
  ++in_flight_;
  runtime_.metadata_pool().run(lane_, std::move(work),
                               [this, life = std::weak_ptr(life_), done = std::move(done)]() mutable {
                                 if (life.expired()) return;
                                 --in_flight_;
                                 done();
                                 run_when_idle();
                                 if (stopping_) finish_stop();
                               });
}

void RaftDriver::fault(Error error) {
  if (std::exchange(faulted_, true)) return;
  runtime_.logger().error(kComponent, error.message);
  if (on_fault_) on_fault_(error);
}

bool RaftDriver::retry_later(const Error& error, io::Task again) {
  if (!lacks_descriptors(error) || ended()) return false;
  runtime_.logger().limited(io::Level::kWarn, kComponent,
                            "out of file descriptors, retrying: " + error.message);
  ++in_flight_;
  retries_.push_back(std::move(again));
  if (retry_timer_) return true;
  retry_timer_ = lane_.after(kDescriptorRetry, [this] {
    retry_timer_.cancel();
    for (io::Task& retry : std::exchange(retries_, {})) {
      --in_flight_;
      retry();
    }
    run_when_idle();
    if (stopping_) finish_stop();
  });
  return true;
}

void RaftDriver::retry_or_fault(const Error& error, io::Task again) {
  if (!lacks_descriptors(error)) return fault(error);
  retry_later(error, [this, again = std::move(again)]() mutable {
    if (!ended()) again();
  });
}

void RaftDriver::start(std::function<void(const Error&)> on_fault) {
  on_fault_ = std::move(on_fault);
  log_->attach(cache_);
  attached_ = true;
  delivered_ = committed_ = snapshots_.empty() ? log_->log_start() : snapshots_.back().id.offset;
  loading_snapshot_ = !snapshots_.empty();
  if (loading_snapshot_) load_snapshot();
  if (lost_log_)
    runtime_.logger().warn(kComponent,
                           directory_ +
                               " was removed, but meta.properties is still there. This controller "
                               "doesn't vote until it has caught up with a leader, or has heard from every "
                               "voter of controller.quorum.voters. "
                               "If no leader can be elected, stop it and copy that directory from the voter "
                               "with the longest log");
  enter([] {});
  flush();  // a killed process has left in the page cache what a power loss would take
}

// ---- the quorum

void RaftDriver::enter(io::Task input) {
  if (ended() || !attached_) return;
  if (performing_) return inputs_.push_back(std::move(input));
  performing_ = true;
  input();
  perform();
}

void RaftDriver::when_settled(io::Task task) {
  if (performing_ && !ended()) return inputs_.push_back(std::move(task));
  task();
}

void RaftDriver::perform() {
  quorum_.poll(lane_.clock().now());
  meter_.on_role(quorum_.role(), lane_.clock().now());
  QuorumOutput out = quorum_.take();
  if (!out.persist) {
    perform_rest(std::move(out));
    return next_input();
  }
  persist_and_perform(std::move(out));
}

void RaftDriver::persist_and_perform(QuorumOutput out) {
  auto outcome = std::make_shared<Status>();
  const ElectionState state = *out.persist;
  in_pool([&files = runtime_.files(), dir = options_.metadata_log_dir, state,
           outcome] { *outcome = write_election_state(files, dir, state); },
          [this, outcome, out = std::move(out)]() mutable {
            if (!*outcome)  // R2: without it nothing of the epoch may be seen
              return retry_or_fault(outcome->error(), [this, out] { persist_and_perform(out); });
            if (ended()) return;
            perform_rest(std::move(out));
            next_input();
          });
}

void RaftDriver::perform_rest(QuorumOutput out) {
  if (out.leader_changed) {
    observers_.clear();
    told_voters_ = with_voter(history_.voters(), own_voter());
    announce_leader();
  }
  if (out.append) begin_epoch_in_log(*out.append);
  for (const auto& [to, request] : out.votes) send_vote(to, request);
  for (const BrokerId to : out.begin_epoch) send_begin_epoch(to);
  for (const ReplicaKey& to : out.end_epoch) send_end_epoch(to, out.end_epoch);
  for (io::Task& answer : std::exchange(answers_, {})) answer();
  if (out.committed) {
    committed_ = std::max(committed_, *out.committed);
    meter_.on_commit(committed_, lane_.clock().now());
    voters_changed();
    deliver();
  }
  if (ended()) return;
  if (lost_log_ && !quorum_.fresh()) mark_log_restored();
  see_to_change();
  leave_if_removed();
  report_if_due();
  Instant next = quorum_.next(lane_.clock().now());
  if (voter_change_) next = std::min(next, voter_change_->deadline);
  if (report_at_) next = std::min(next, *report_at_);
  wake_at(next);
  fetch_more();
}

// If this fails, the next start only waits for a leader again.
void RaftDriver::mark_log_restored() {
  lost_log_ = false;
  auto outcome = std::make_shared<Status>();
  in_pool([&files = runtime_.files(), dir = options_.metadata_log_dir,
           outcome] { *outcome = prepare_raft_directory(files, dir); },
          [this, outcome] {
            if (*outcome)
              return runtime_.logger().info(kComponent,
                                            "the metadata log has caught up: this controller votes again");
            if (!retry_later(outcome->error(), [this] { mark_log_restored(); }))
              runtime_.logger().warn(kComponent, outcome->error().message);
          });
}

void RaftDriver::next_input() {
  performing_ = false;
  run_when_idle();
  if (performing_ || inputs_.empty() || ended()) return;
  io::Task input = std::move(inputs_.front());
  inputs_.pop_front();
  enter(std::move(input));
}

// Nothing is under way in the pool, and no input: whoever waits for that may cut the log.
void RaftDriver::run_when_idle() {
  if (when_idle_ && in_flight_ == 0 && !performing_) std::exchange(when_idle_, {})();
}

void RaftDriver::wake_at(Instant when) {
  wake_timer_.cancel();
  if (when != Instant::max()) wake_timer_ = lane_.at(when, [this] { enter([] {}); });
}

void RaftDriver::begin_epoch_in_log(const LeaderChange& change) {
  epoch_start_ = end_.offset;
  const Status written = write_batch(Buffer::copy_of(as_bytes(
      build_leader_change(change, voters_to_write_down(), epoch_start_, runtime_.clock().wall_ms()))));
  if (!written) {
    resign(change.epoch,
           "cannot begin epoch " + std::to_string(change.epoch.value) + ": " + written.error().message);
    return;
  }
  runtime_.logger().info(kComponent, "this node is the leader of the metadata quorum in epoch " +
                                         std::to_string(change.epoch.value));
}

void RaftDriver::resign(LeaderEpoch epoch, const std::string& why) {
  enter([this, epoch, why] {
    if (quorum_.role() != Quorum::Role::kLeader || quorum_.epoch() != epoch) return;
    runtime_.logger().warn(kComponent,
                           "resigning as the leader of epoch " + std::to_string(epoch.value) + ": " + why);
    quorum_.resign(lane_.clock().now());
  });
}

LeaderAndEpoch RaftDriver::leader() const {
  const EpochLeader known = quorum_.leader();
  LeaderAndEpoch out{known.leader, known.epoch, {}};
  if (known.leader != kNoBroker && known.leader != options_.node_id && !quorum_.leader_endpoints().empty()) {
    const VoterEndpoint& at = quorum_.leader_endpoints().front();
    out.endpoint = io::Endpoint{at.host, at.port};
  }
  return out;
}

const std::vector<VoterEndpoint>& RaftDriver::leader_endpoints() const {
  return quorum_.role() == Quorum::Role::kLeader ? options_.own_endpoints : quorum_.leader_endpoints();
}

metrics::RaftSample RaftDriver::sample() const {
  metrics::RaftSample sample = meter_.sample(quorum_, options_.node_id, end_, lane_.clock().now());
  sample.channel = channel_.counts();
  return sample;
}

// ---- appending

Status RaftDriver::check_appends(LeaderEpoch epoch) const {
  if (quorum_.role() == Quorum::Role::kLeader && quorum_.epoch() == epoch &&
      announced_ == LeaderAndEpoch{options_.node_id, epoch, {}} && !ended())
    return {};
  return fail(ErrorCode::kNotController,
              "this node isn't the leader of the metadata quorum in epoch " + std::to_string(epoch.value));
}

Result<Offset> RaftDriver::append(LeaderEpoch epoch, std::span<const Bytes> records) {
  TRY(check_appends(epoch));
  ASSERT(!records.empty(), "an operation without records isn't appended");
  size_t bytes = 0;
  for (Bytes record : records) bytes += record.size();
  if (bytes > kMaxRaftBatchBytes)
    return fail(ErrorCode::kRecordListTooLarge, "an operation would write " + std::to_string(bytes) +
                                                    " bytes; the limit is " +
                                                    std::to_string(kMaxRaftBatchBytes));
  BatchBuilder batch({.base_offset = end_.offset, .leader_epoch = epoch});
  const WallMs now = runtime_.clock().wall_ms();
  for (Bytes record : records) batch.add(now, std::nullopt, record);
  const Offset last = batch.next_offset() - int64_t{1};
  const Status written = write_batch(Buffer::copy_of(as_bytes(batch.build())));
  if (written) return last;
  // Another voter may have room. Posted: whoever appends hears of it when this call is over.
  if (quorum_.voters().size() > 1) {
    lane_.post([this, life = std::weak_ptr(life_), epoch, why = written.error().message] {
      if (!life.expired()) resign(epoch, why);
    });
  }
  return std::unexpected(written.error());
}

Status RaftDriver::write_batch(Buffer batch) {
  const Offset base = end_.offset;
  AppendOptions how;
  how.origin = AppendOrigin::kRaftLeader;
  how.leader_epoch = quorum_.epoch();
  how.now_ms = runtime_.clock().wall_ms();
  TRY(log_->append_as_leader(batch.span(), how));
  on_log_end();
  meter_.on_append(base, end_.offset, lane_.clock().now());
  if (BatchHeader(batch.span().data()).is_control()) note_voters(batch);
  appended_.push_back({base, std::move(batch)});
  flush_soon();
  return {};
}

void RaftDriver::on_log_end() {
  without_room_since_.reset();
  end_ = end_of(*log_, snapshots_);
  quorum_.on_log_end(end_);
}

// At the end of this turn of the lane: operations that come together share a sync, and an answer to followers.
void RaftDriver::flush_soon() {
  if (std::exchange(flush_posted_, true)) return;
  lane_.post([this, life = std::weak_ptr(life_)] {
    if (life.expired()) return;
    flush_posted_ = false;
    if (!attached_ || ended()) return;
    flush();
    for (RaftListener* listener : listeners_) listener->on_log_changed();
  });
}

void RaftDriver::flush() {
  if (flushing_ || faulted_ || !log_ || when_idle_) return;
  std::unique_ptr<FlushWork> work = log_->prepare_flush(end_.offset);
  if (!work) return;
  flushing_ = true;
  auto shared = std::make_shared<std::unique_ptr<FlushWork>>(std::move(work));
  in_pool([shared] { (*shared)->run(); }, [this, shared] { flushed(std::move(*shared)); });
}

void RaftDriver::flushed(std::unique_ptr<FlushWork> work) {
  flushing_ = false;
  const Offset end = work->up_to();
  if (Status done = log_->complete_flush(std::move(work)); !done) {
    if (log_->fenced()) return fault(std::move(done).error());
    if (stopping_) return;  // the closing tries once more
    runtime_.logger().limited(
        io::Level::kWarn, kComponent,
        "retrying the sync of the metadata log in 1 s: " + done.error().message);  // a full disk may heal
    flush_timer_ = lane_.after(kFlushAgainAfter, [this] { flush(); });
    return;
  }
  durable_ = std::max(durable_, std::min(end, end_.offset));
  flush();  // what was appended meanwhile
  enter([this] {
    quorum_.on_durable(durable_);
    followed();
  });
}

// ---- truncation

struct RaftDriver::Truncation {
  std::unique_ptr<Log> log;
  std::function<Status(Log&, WallMs)> how;
  io::Task then;
  Status outcome;

  // Blocking. A failed attempt may have fenced the log; it is then recovered from its files, as after a crash.
  Status run(io::Runtime& runtime, const LogOpen& open) {
    if (!outcome && log->fenced()) {
      TRY_ASSIGN(log, Log::open(runtime.files(), runtime.logger(), open));
    }
    return how(*log, open.now_ms);
  }
};

// An input that waits for the disk: the log is the pool's meanwhile, and other inputs wait as they do for quorum-state. Only when
// idle. `then` belongs to the input, and finds the log cut.
void RaftDriver::cut_log(std::function<Status(Log&, WallMs)> how, io::Task then) {
  ASSERT(!performing_ && in_flight_ == 0, "the log is in use");
  performing_ = true;
  start_before_cut_ = log_->log_start();
  log_->detach();
  run_truncation(
      std::make_shared<Truncation>(Truncation{std::move(log_), std::move(how), std::move(then), {}}));
}

void RaftDriver::run_truncation(const std::shared_ptr<Truncation>& truncation) {
  in_pool(
      [&runtime = runtime_, truncation,
       open = how_to_open(options_, snapshots_, runtime_.clock().wall_ms())] {
        truncation->outcome = truncation->run(runtime, open);
      },
      [this, truncation] {
        const Status& outcome = truncation->outcome;
        if (!outcome && retry_later(outcome.error(), [this, truncation] { run_truncation(truncation); }))
          return;
        log_ = std::move(truncation->log);
        log_->attach(cache_);
        if (!outcome && !lacks_descriptors(outcome.error())) return fault(outcome.error());
        if (ended()) return;
        truncation->then();
        flush();  // whoever asked for it meanwhile found no log
        perform();
      });
}

// ---- followers

ErrorCode RaftDriver::check_leader_request(LeaderEpoch epoch) const {
  return ended() || !attached_ ? ErrorCode::kBrokerNotAvailable : quorum_.check_leader_request(epoch);
}

FetchPosition RaftDriver::check_position(const OffsetAndEpoch& from) const {
  LeaderLog log{.start = log_->log_start(), .end_of_epoch = end_};
  if (const auto end = log_->end_offset_for_epoch(from.epoch))
    log.end_of_epoch = {end->end_offset, end->epoch};
  if (!snapshots_.empty()) {
    log.oldest_snapshot = snapshots_.front().id;
    log.newest_snapshot = snapshots_.back().id;
  }
  return check_fetch_position(log, from);
}

void RaftDriver::on_follower_fetch(const ReplicaKey& follower, Offset offset, bool valid) {
  enter([this, follower, offset, valid] {
    if (quorum_.voters().contains(follower))
      quorum_.on_fetch(follower, offset, valid, lane_.clock().now(), runtime_.clock().wall_ms());
    else if (valid)
      observers_.on_fetch(follower, offset, end_.offset, runtime_.clock().wall_ms());
  });
}

// ---- the end

void RaftDriver::stop(io::Task done) {
  on_stopped_ = std::move(done);
  if (quorum_.role() == Quorum::Role::kLeader && options_.peers)
    resign(quorum_.epoch(), "the node is stopping");
  // The others are told before, but not waited for: their own timeouts find out.
  lane_.post([this, life = std::weak_ptr(life_)] {
    if (life.expired()) return;
    stopping_ = true;
    wake_timer_.cancel();
    flush_timer_.cancel();
    finish_stop();
  });
}

void RaftDriver::finish_stop() {
  if (in_flight_ || !log_) return;  // the log is gone: this was done before
  if (std::exchange(attached_, false)) log_->detach();
  auto shared = std::shared_ptr<Log>(std::move(log_));
  runtime_.metadata_pool().run(
      lane_, [shared, now = runtime_.clock().wall_ms()] { shared->fenced() ? Status() : shared->close(now); },
      [life = std::weak_ptr(life_), done = std::move(on_stopped_)]() mutable {
        if (!life.expired()) done();
      });
}

}  // namespace moldau
