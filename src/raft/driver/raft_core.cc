#include "raft/driver/raft_core.h"

#include "base/assert.h"
#include "raft/driver/raft_directory.h"
#include "raft/voter_history.h"

namespace moldau {
namespace {

constexpr Duration kDescriptorRetry = std::chrono::milliseconds(100);

}  // namespace

RaftCore::RaftCore(io::Runtime& runtime, const RaftOptions& options, Quorum quorum,
                   std::function<void()> perform)
    : runtime(runtime),
      lane(runtime.control_lane()),
      options(options),
      quorum(std::move(quorum)),
      cluster(options.cluster_id),
      channel(lane, options.peers, options.node_id),
      perform_(std::move(perform)) {}

void RaftCore::log(io::Level level, const std::string& line) const {
  if (runtime.logger().enabled(level, kComponent)) runtime.logger().write(level, kComponent, line);
}

void RaftCore::log_limited(io::Level level, const std::string& line, std::source_location site) const {
  runtime.logger().limited(level, kComponent, line, site);
}

LeaderAndEpoch RaftCore::leader() const {
  const EpochLeader known = quorum.leader();
  LeaderAndEpoch out{known.leader, known.epoch, {}};
  if (known.leader != kNoBroker && known.leader != options.node_id && !quorum.leader_endpoints().empty()) {
    const VoterEndpoint& at = quorum.leader_endpoints().front();
    out.endpoint = io::Endpoint{at.host, at.port};
  }
  return out;
}

ErrorCode RaftCore::check_leader_request(LeaderEpoch epoch) const {
  return running() ? quorum.check_leader_request(epoch) : ErrorCode::kBrokerNotAvailable;
}

// An own endpoint has no host if this node doesn't know where others reach it. It keeps the host that the voter set has.
VoterNode RaftCore::own_voter() const {
  VoterNode own{{options.node_id, options.directory_id},
                options.own_endpoints,
                kStaticKraftVersion,
                kDynamicKraftVersion};
  for (VoterEndpoint& at : own.endpoints) {
    if (!at.host.empty()) continue;
    const std::vector<VoterEndpoint> known = quorum.known_endpoints(options.node_id);
    at.host = known.empty() ? "localhost" : preferred_endpoint(known, at.listener).host;
  }
  return own;
}

void RaftCore::resign(LeaderEpoch epoch, const std::string& why) {
  enter([this, epoch, why] {
    if (!leads_in(epoch)) return;
    log(io::Level::kWarn, "resigning as the leader of epoch " + std::to_string(epoch.value) + ": " + why);
    quorum.resign(now());
  });
}

void RaftCore::start(std::function<void(const Error&)> on_fault) {
  on_fault_ = std::move(on_fault);
  started_ = true;
  if (faulted_ && on_fault_)
    lane.post(guard([this] {
      on_fault_({ErrorCode::kKafkaStorageError, "the metadata log has failed; see the error above"});
    }));
}

void RaftCore::fault(const Error& error) {
  if (std::exchange(faulted_, true)) return;
  log(io::Level::kError, error.message);
  if (on_fault_) on_fault_(error);
}

void RaftCore::enter(io::Task input) {
  ASSERT(lane.inside());
  if (!running()) return;
  if (input_ != Input::kNone) return inputs_.push_back(std::move(input));
  input_ = Input::kRunning;
  input();
  if (input_ == Input::kRunning) perform_();
}

void RaftCore::resume_input() {
  ASSERT(input_ == Input::kSuspended);
  input_ = Input::kRunning;
  perform_();
}

void RaftCore::finish_input() {
  input_ = wants_pause_ ? Input::kPaused : Input::kNone;
  if (inputs_.empty() || ended() || paused()) return;
  io::Task input = std::move(inputs_.front());
  inputs_.pop_front();
  enter(std::move(input));
}

void RaftCore::set_paused(bool paused) {
  wants_pause_ = paused;
  if (input_ == Input::kNone || input_ == Input::kPaused) finish_input();
}

void RaftCore::when_settled(io::Task task) {
  if (input_ != Input::kNone && !paused() && !ended()) return inputs_.push_back(std::move(task));
  task();
}

void RaftCore::when_pool_idle(io::Task task) {
  if (pool_tasks_ == 0) return task();
  on_pool_idle_ = std::move(task);
}

bool RaftCore::retry_later(const Error& error, io::Task again) {
  if (!is_shortage(error)) return false;
  if (ended()) return true;
  log_limited(io::Level::kWarn, (lacks_descriptors(error) ? "out of file descriptors, retrying: "
                                                          : "out of disk space, retrying: ") +
                                    error.message);
  retries_.push_back(std::move(again));
  if (retry_timer_) return true;
  retry_timer_ = lane.after(kDescriptorRetry, [this] {
    retry_timer_.cancel();
    for (io::Task& retry : std::exchange(retries_, {}))
      if (!ended()) retry();
  });
  return true;
}

void RaftCore::retry_or_fault(const Error& error, io::Task again) {
  if (!retry_later(error, std::move(again))) fault(error);
}

}  // namespace moldau
