// RaftCore: the quorum's state machine and the queue of its inputs, which all parts of RaftDriver share. Owner: the control lane.
//
// Inputs run one at a time. An input ends when its output has been performed, which may wait for the disk. Inputs that arrive
// meanwhile, or from inside it, are queued.
#pragma once
#include <deque>
#include <functional>
#include <list>
#include <source_location>
#include <string>
#include <utility>

#include "io/lifetime.h"
#include "io/runtime.h"
#include "raft/cluster_identity.h"
#include "raft/driver/raft_channel.h"
#include "raft/driver/raft_listener.h"
#include "raft/driver/raft_options.h"
#include "raft/observers.h"
#include "raft/quorum.h"
#include "raft/quorum_meter.h"

namespace moldau {

class RaftCore {
 public:
  static constexpr std::string_view kComponent = "raft";  // of its lines in the log

  // `perform` carries out the quorum's output after each input, and then calls finish_input().
  RaftCore(io::Runtime& runtime, const RaftOptions& options, Quorum quorum, std::function<void()> perform);

  io::Runtime& runtime;
  io::Lane& lane;
  const RaftOptions options;
  Quorum quorum;
  Observers observers;
  ClusterIdentity cluster;
  RaftChannel channel;
  QuorumMeter meter;

  Instant now() const { return lane.clock().now(); }
  WallMs wall_ms() const { return lane.clock().wall_ms(); }
  void log(io::Level level, const std::string& line) const;
  void log_limited(io::Level level, const std::string& line,
                   std::source_location site = std::source_location::current()) const;

  LeaderAndEpoch leader() const;
  bool leads_in(LeaderEpoch epoch) const {
    return quorum.role() == Quorum::Role::kLeader && quorum.epoch() == epoch;
  }
  ErrorCode check_leader_request(LeaderEpoch epoch) const;
  VoterNode own_voter() const;
  void resign(LeaderEpoch epoch, const std::string& why);

  // ---- life cycle

  void start(std::function<void(const Error&)> on_fault);
  void stop() { stopping_ = true; }
  void fault(const Error& error);
  bool ended() const { return faulted_ || stopping_; }
  bool running() const { return started_ && !ended(); }
  // Wraps a callback so that it does nothing once the driver is destroyed.
  template <class Callback>
  auto guard(Callback callback) const {
    return lifetime_.guard(std::move(callback));
  }

  // ---- inputs

  // Drops the input unless running().
  void enter(io::Task input);
  // From inside an input: it continues after a wait for the disk, and ends with resume_input().
  void suspend_input() { input_ = Input::kSuspended; }
  void resume_input();
  void finish_input();
  // Between two inputs: no further one runs, so the lane writes nothing to the log.
  void set_paused(bool paused);
  bool paused() const { return input_ == Input::kPaused; }
  bool settled() const { return input_ == Input::kNone && inputs_.empty(); }
  void when_settled(io::Task task);

  // ---- disk work that doesn't use the log

  // `done` receives the result of `work`.
  template <class Work, class Done>
  void in_pool(Work work, Done done) {
    ++pool_tasks_;
    runtime.metadata_pool().call(lane, std::move(work),
                                 guard([this, done = std::move(done)]<class Value>(Value&& value) mutable {
                                   done(std::forward<Value>(value));
                                   if (--pool_tasks_ == 0 && on_pool_idle_)
                                     std::exchange(on_pool_idle_, {})();
                                 }));
  }
  void when_pool_idle(io::Task task);
  // If the error is a lack of file descriptors or disk space, returns true and runs `again` soon, unless the driver has ended by then.
  bool retry_later(const Error& error, io::Task again);
  // The same, and any other error is a fault.
  void retry_or_fault(const Error& error, io::Task again);

 private:
  enum class Input : uint8_t { kNone, kRunning, kSuspended, kPaused };

  std::function<void()> perform_;
  std::function<void(const Error&)> on_fault_;
  bool started_ = false;
  bool faulted_ = false;
  bool stopping_ = false;
  bool wants_pause_ = false;
  Input input_ = Input::kNone;
  std::deque<io::Task> inputs_;
  int pool_tasks_ = 0;
  io::Task on_pool_idle_;
  std::list<io::Task> retries_;
  io::Timer retry_timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
