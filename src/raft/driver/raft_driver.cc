#include "raft/driver/raft_driver.h"

#include <algorithm>

#include "base/assert.h"
#include "ports/metrics.h"
#include "raft/driver/control_batches.h"
#include "raft/driver/raft_directory.h"
#include "record/batch_builder.h"

namespace moldau {
namespace {

// Kafka accepts 0 for these keys. With 0 no election could finish, and every retry would spin.
RaftOptions with_minimum_times(RaftOptions options) {
  constexpr Duration kMinTimeout = std::chrono::milliseconds(100);
  constexpr Duration kMinBackoff = std::chrono::milliseconds(10);
  for (Duration* timeout :
       {&options.times.election_timeout, &options.times.fetch_timeout, &options.request_timeout})
    *timeout = std::max(*timeout, kMinTimeout);
  options.times.retry_backoff =
      std::max(std::min(options.times.retry_backoff, options.times.fetch_timeout / 2), kMinBackoff);
  options.segment_ms = std::max<int64_t>(options.segment_ms, 1);
  return options;
}

// Chance for the quorum's timeouts.
Xoshiro::State seed_from(io::Random& random) {
  return {random.next() | 1, random.next(), random.next(), random.next()};
}

}  // namespace

Result<std::unique_ptr<RaftDriver>> RaftDriver::open(io::Runtime& runtime, const RaftOptions& configured) {
  const RaftOptions options = with_minimum_times(configured);
  io::FileSystem& files = runtime.files();
  bool lost_log = false;
  if (options.cluster_id && !options.own_endpoints.empty()) {
    TRY_ASSIGN(lost_log, is_metadata_log_lost(files, options.metadata_log_dir));
  }
  TRY((lost_log ? create_raft_directory : prepare_raft_directory)(files, options.metadata_log_dir));
  TRY_ASSIGN(const std::optional<ElectionState> stored, read_election_state(files, options.metadata_log_dir));
  TRY_ASSIGN(RaftLog::Recovered recovered, RaftLog::recover(runtime, options));
  const VoterHistory& history = recovered.history;
  Quorum::Start start{
      .self = {options.node_id, options.directory_id},
      .voters = history.voters(),
      .dynamic_voters = history.is_dynamic(),
      .leaving = history.is_leaving({options.node_id, options.directory_id}, recovered.committed()),
      .bootstrap = options.bootstrap,
      .listener = options.listener,
      .fresh = !options.cluster_id && !history.is_dynamic(),
      .lost_log = lost_log,
      .restarted = recovered.end().offset > Offset(0) || options.cluster_id.has_value(),
      .flushed_end = recovered.flushed.get(),
      .times = options.times,
      .seed = seed_from(runtime.random())};
  TRY_ASSIGN(Quorum quorum,
             Quorum::restore(std::move(start), stored, recovered.end(), runtime.clock().now()));
  return std::unique_ptr<RaftDriver>(
      new RaftDriver(runtime, options, std::move(quorum), std::move(recovered), lost_log));
}

RaftDriver::RaftDriver(io::Runtime& runtime, const RaftOptions& options, Quorum quorum,
                       RaftLog::Recovered recovered, bool lost_log)
    : core_(runtime, options, std::move(quorum), [this] { perform(); }),
      log_(core_, std::move(recovered),
           {.on_appended = [this] { delivery_.notify_log_changed(); },
            .on_durable = [this] { fetcher_.finish_response(); },
            .on_released = [this] { delivery_.deliver(); },
            .on_diverged = [this] { delivery_.notify_diverged(); }}),
      lost_log_(lost_log) {}

void RaftDriver::start(std::function<void(const Error&)> on_fault) {
  ASSERT(core_.lane.inside());
  core_.start(std::move(on_fault));
  if (!log_.snapshots().empty()) delivery_.load_snapshot();
  if (lost_log_)
    core_.log(io::Level::kWarn,
              log_.directory() +
                  " was removed, or is new. This controller "
                  "doesn't vote until it has caught up with a leader, or has heard from every "
                  "voter of controller.quorum.voters. "
                  "If the cluster is not new and no leader can be elected, start the other voters. If most "
                  "of them have lost their logs, see docs/runbooks/lost-quorum.md");
  core_.enter([] {});
  // A killed process has left in the page cache what a power loss would take. A new log has only its directory, which
  // FlushedEnd::open has synced.
  if (log_.end().offset > Offset(0) || log_.flushed_end() != OffsetAndEpoch{}) log_.owner().flush();
}

void RaftDriver::stop(io::Task done) {
  ASSERT(core_.lane.inside());
  if (core_.quorum.role() == Quorum::Role::kLeader && core_.options.peers) {
    core_.enter([this, epoch = core_.quorum.epoch()] {
      if (!core_.leads_in(epoch)) return;
      core_.log(io::Level::kInfo,
                "resigning as the leader of epoch " + std::to_string(epoch.value) + ": the node is stopping");
      core_.quorum.resign(core_.now());
    });
  }
  // The others are told before, but not waited for: their own timeouts find out.
  core_.lane.post(core_.guard([this, done = std::move(done)]() mutable {
    core_.stop();
    wake_timer_.cancel();
    log_.close(std::move(done));
  }));
}

void RaftDriver::set_disk_stalled(bool stalled) {
  if (quorum().role() == Quorum::Role::kLeader && quorum().voters().size() == 1) stalled = false;
  if (std::exchange(is_disk_stalled_, stalled) == stalled || !core_.running()) return;
  core_.log(io::Level::kWarn, stalled ? "pausing the metadata log, because its disk does not respond"
                                      : "resuming the metadata log");
  if (!stalled) {
    delivery_.set_heard_leader({});
    return core_.set_paused(false);
  }
  core_.enter([this] {
    if (!is_disk_stalled_) return;
    core_.quorum.resign(core_.now());
    core_.set_paused(true);
  });
}

const std::vector<VoterEndpoint>& RaftDriver::leader_endpoints() const {
  static const std::vector<VoterEndpoint> kUnknown;
  if (quorum().role() != Quorum::Role::kLeader) return quorum().leader_endpoints();
  const std::vector<VoterEndpoint>& own = options().own_endpoints;
  if (std::ranges::none_of(own, [](const VoterEndpoint& at) { return at.host.empty(); })) return own;
  // The voter set supplies the host: this leader wrote RaftCore::own_voter() there when its epoch began.
  const VoterNode* voter = quorum().voters().find(options().node_id);
  return voter ? voter->endpoints : kUnknown;
}

metrics::RaftSample RaftDriver::sample() const {
  metrics::RaftSample sample = core_.meter.sample(core_.quorum, options().node_id, log_.end(), core_.now());
  sample.channel = core_.channel.counts();
  return sample;
}

void RaftDriver::add_metrics(metrics::Registry& registry) const {
  registry.add([this](const metrics::Scrape&) {
    return [raft = sample()](metrics::PrometheusText& out) { metrics::write_raft(out, raft); };
  });
}

// ---- the quorum's output

void RaftDriver::perform() {
  core_.quorum.poll(core_.now());
  core_.meter.on_role(core_.quorum.role(), core_.now());
  const QuorumOutput out = core_.quorum.take();
  if (out.persist) return persist_and_perform(out);
  perform_rest(out);
  core_.finish_input();
}

void RaftDriver::persist_and_perform(const QuorumOutput& out) {
  core_.in_pool([&files = core_.runtime.files(), dir = options().metadata_log_dir,
                 state = *out.persist] { return write_election_state(files, dir, state); },
                [this, out](const Status& written) {
                  if (!written)  // R2: without it nothing of the epoch may be seen
                    return core_.retry_or_fault(written.error(), [this, out] { persist_and_perform(out); });
                  if (core_.ended()) return;
                  perform_rest(out);
                  core_.finish_input();
                });
}

void RaftDriver::perform_rest(const QuorumOutput& out) {
  if (out.leader_changed) {
    core_.observers.clear();
    voter_changer_.on_leader_change();
    delivery_.announce_leader();
  }
  if (out.append) begin_epoch_in_log(*out.append);
  for (const auto& [to, request] : out.votes) elections_.send_vote(to, request);
  for (const BrokerId to : out.begin_epoch) elections_.send_begin_epoch(to);
  for (const ReplicaKey& to : out.end_epoch) elections_.send_end_epoch(to, out.end_epoch);
  for (io::Task& respond : std::exchange(responses_, {})) respond();
  if (out.committed) {
    log_.commit(*out.committed);
    delivery_.deliver();
  }
  if (core_.ended()) return;
  if (lost_log_ && !core_.quorum.fresh()) mark_log_restored();
  const Instant next =
      std::min({voter_changer_.poll(), voter_reporter_.poll(), core_.quorum.next(core_.now())});
  wake_timer_.cancel();
  if (next != Instant::max()) wake_timer_ = core_.lane.at(next, [this] { core_.enter([] {}); });
  fetcher_.fetch_if_due();
}

// If this fails, the next start only waits for a leader again.
void RaftDriver::mark_log_restored() {
  lost_log_ = false;
  core_.in_pool([&files = core_.runtime.files(),
                 dir = options().metadata_log_dir] { return prepare_raft_directory(files, dir); },
                [this](const Status& marked) {
                  if (marked)
                    core_.log(io::Level::kInfo,
                              "the metadata log has caught up: this controller votes again");
                  else if (!core_.retry_later(marked.error(), [this] { mark_log_restored(); }))
                    core_.log(io::Level::kWarn, marked.error().message);
                });
}

void RaftDriver::begin_epoch_in_log(const LeaderChange& change) {
  const Offset start = log_.end().offset;
  delivery_.begin_epoch(start);
  const Status written = log_.append_as_leader(Buffer::copy_of(
      as_bytes(build_leader_change(change, voter_changer_.voters_to_write(), start, core_.wall_ms()))));
  const std::string epoch = std::to_string(change.epoch.value);
  if (!written) return resign(change.epoch, "cannot begin epoch " + epoch + ": " + written.error().message);
  core_.log(io::Level::kInfo, "this node is the leader of the metadata quorum in epoch " + epoch);
}

// ---- appending

Status RaftDriver::check_appends(LeaderEpoch epoch) const {
  if (core_.leads_in(epoch) && delivery_.announced() == LeaderAndEpoch{core_.options.node_id, epoch, {}} &&
      !core_.ended())
    return {};
  return fail(ErrorCode::kNotController,
              "this node isn't the leader of the metadata quorum in epoch " + std::to_string(epoch.value));
}

Result<Offset> RaftDriver::append(LeaderEpoch epoch, std::span<const Bytes> records) {
  ASSERT(core_.lane.inside());
  TRY(check_appends(epoch));
  ASSERT(!records.empty(), "an operation without records isn't appended");
  size_t bytes = 0;
  for (Bytes record : records) bytes += record.size();
  if (bytes > kMaxRaftBatchBytes)
    return fail(ErrorCode::kRecordListTooLarge, "an operation would write " + std::to_string(bytes) +
                                                    " bytes; the limit is " +
                                                    std::to_string(kMaxRaftBatchBytes));
  BatchBuilder batch({.base_offset = log_.end().offset, .leader_epoch = epoch});
  const WallMs now = core_.wall_ms();
  for (Bytes record : records) batch.add(now, std::nullopt, record);
  const Offset last = batch.next_offset() - int64_t{1};
  const Status written = log_.append_as_leader(Buffer::copy_of(as_bytes(batch.build())));
  if (written) return last;
  // Another voter may have room. Posted: whoever appends hears of it when this call is over.
  if (core_.quorum.voters().size() > 1)
    core_.lane.post(core_.guard([this, epoch, why = written.error().message] { resign(epoch, why); }));
  return std::unexpected(written.error());
}

Status RaftDriver::raise_kraft_version(LeaderEpoch epoch, int16_t version, bool write) {
  TRY(check_appends(epoch));
  return voter_changer_.raise_kraft_version(version, write);
}

// ---- other nodes' requests

template <class Response>
Response RaftDriver::unavailable() const {
  Response response;
  response.error = ErrorCode::kBrokerNotAvailable;
  response.leader = {kNoBroker, quorum().epoch()};
  return response;
}

void RaftDriver::vote(const VoteRequest& request, std::function<void(VoteResponse)> done) {
  if (is_disk_stalled_) return done(unavailable<VoteResponse>());
  core_.enter([this, request, done = std::move(done)]() mutable {
    responses_.push_back(
        [done = std::move(done), response = core_.quorum.on_vote(request, core_.now())] { done(response); });
  });
}

void RaftDriver::begin_epoch(const EpochLeader& leader, std::vector<VoterEndpoint> endpoints,
                             std::function<void(EpochResponse)> done) {
  if (is_disk_stalled_) {
    if (!endpoints.empty() && leader.leader != options().node_id &&
        leader.epoch >= delivery_.announced().epoch) {
      const VoterEndpoint& at = preferred_endpoint(endpoints, options().listener);
      delivery_.set_heard_leader({leader.leader, leader.epoch, io::Endpoint{at.host, at.port}});
    }
    return done(unavailable<EpochResponse>());
  }
  core_.enter([this, leader, endpoints = std::move(endpoints), done = std::move(done)]() mutable {
    responses_.push_back([done = std::move(done), response = core_.quorum.on_begin_epoch(
                                                      leader, endpoints, core_.now())] { done(response); });
  });
}

void RaftDriver::end_epoch(const EpochLeader& leader, std::vector<ReplicaKey> successors,
                           std::function<void(EpochResponse)> done) {
  if (is_disk_stalled_) return done(unavailable<EpochResponse>());
  core_.enter([this, leader, successors = std::move(successors), done = std::move(done)]() mutable {
    responses_.push_back([done = std::move(done), response = core_.quorum.on_end_epoch(
                                                      leader, successors, core_.now())] { done(response); });
  });
}

void RaftDriver::on_follower_fetch(const ReplicaKey& follower, Offset offset, bool valid) {
  core_.enter([this, follower, offset, valid] {
    if (core_.quorum.voters().contains(follower))
      core_.quorum.on_fetch(follower, offset, valid, core_.now(), core_.wall_ms());
    else if (valid)
      core_.observers.on_fetch(follower, offset, log_.end().offset, core_.wall_ms());
  });
}

// ---- snapshots

std::unique_ptr<SnapshotWriter> RaftDriver::begin_snapshot(const OffsetAndEpoch& id, WallMs last_timestamp) {
  const bool newer =
      snapshots().empty() || snapshots().back().id < id || (log_.damaged() && snapshots().back().id == id);
  if (!newer || id.offset > std::min(delivery_.delivered(), log_.committed()) || core_.ended())
    return nullptr;
  return std::make_unique<SnapshotWriter>(core_.runtime.files(), directory(), id,
                                          voter_history().before(id.offset), last_timestamp, core_.wall_ms());
}

void RaftDriver::complete_snapshot(const SnapshotInfo& snapshot) {
  log_.add_snapshot(snapshot, delivery_.delivered());
}

}  // namespace moldau
