#include "cli/operate/decommission.h"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "operations/admin/throttles.h"
#include "operations/admin/transfer.h"
#include "operations/operate/drain.h"

namespace moldau::cli {
namespace {

constexpr Duration kDrainPollInterval = std::chrono::milliseconds(500);
constexpr int kMaxMovesOfOnePartition = 5;

class Decommission {
 public:
  Decommission(Session& session, const DecommissionOptions& options)
      : session_(session), cluster_(session.cluster), options_(options), broker_(options.broker) {}

  Status run() {
    TRY_ASSIGN(DrainStep step, find_drain_step(cluster_, broker_));
    if (step.is_voter)
      session_.warn(
          fmt::format("node {0} is also a voter, and stays one until `moldau quorum remove {0}`", broker_));
    if (step.kind == DrainStep::Kind::kFinished)
      session_.warn(
          fmt::format("broker {} is not registered and has no replicas, so there is nothing to "
                      "remove. Check the id with `moldau cluster describe`",
                      broker_));
    if (options_.dry_run) {
      print(session_.out, session_.format, result("dry run: nothing was changed", step.moves));
      return {};
    }
    if (options_.throttle != 0) former_rates_ = known_throttle_rates(cluster_);
    const Status done = follow(std::move(step));
    if (!done && !remove_own_throttle())
      session_.warn("the throttle may still be set; `moldau reassign wait` removes it");
    return done;
  }

 private:
  // A drain may take hours, so it outlasts a change of the controller, or the restart of a broker.
  Status follow(DrainStep step) {
    for (std::optional<Retry> retry;;) {
      const Result<bool> ended = take(step);
      if (ended && *ended) return {};
      if (ended)
        retry.reset();
      else if (!(retry ? *retry : retry.emplace(cluster_)).again(passing(ended.error())))
        return std::unexpected(ended.error());
      TRY_ASSIGN(step, next_step());
    }
  }

  Result<DrainStep> next_step() {
    for (Retry retry(cluster_);;) {
      Result<DrainStep> step = find_drain_step(cluster_, broker_);
      if (step || step.error().code == ErrorCode::kInvalidReplicationFactor ||
          !retry.again(ErrorCode::kNetworkException, "the state of the cluster: " + step.error().message))
        return step;
    }
  }

  // True: the command has ended.
  Result<bool> take(const DrainStep& step) {
    using enum DrainStep::Kind;
    if (step.is_up && !std::exchange(cordoned_, true)) {
      cordon_broker(cluster_, broker_, warn_);
      // A drain that was started together with this one cordons its broker meanwhile. The next plan sends that broker nothing.
      cluster_.wire().pause(kDrainPollInterval);
      return false;
    }
    if (step.kind == kStartMoves) {
      TRY(start_moves(step.moves));
      return false;
    }
    if (step.kind == kAwaitMoves) {
      TRY(await_moves(step));
    } else {
      TRY(remove_own_throttle());
      if (step.kind != kAwaitStop || options_.drain_only) {
        TRY(finish(step));
        return true;
      }
      const std::string next =
          step.is_voter ? fmt::format("It is a voter: run `moldau quorum remove {}`, then stop it", broker_)
                        : "Stop it now";
      report(
          fmt::format("broker {} has no replicas. {}; it is unregistered once it is fenced", broker_, next));
    }
    cluster_.wire().pause(kDrainPollInterval);
    return false;
  }

  void report(std::string line) {
    if (line != reported_) session_.warn(line);
    reported_ = std::move(line);
  }

  Status start_moves(const std::vector<Move>& moves) {
    for (const Move& move : moves)
      if (const auto at = times_moved_.find({move.topic, move.partition});
          at != times_moved_.end() && at->second == kMaxMovesOfOnePartition)
        return fail(
            ErrorCode::kInvalidReplicaAssignment,
            fmt::format("{}-{} keeps returning to broker {}. Another command undoes its move, or drains a "
                        "broker that is needed in this one's place",
                        move.topic, move.partition, broker_));
    if (options_.throttle != 0)
      for (const Move& move : moves) throttled_[{move.topic, move.partition}] = move.replicas;
    TRY_ASSIGN(const auto started, start_drain_moves(cluster_, moves, options_.throttle));
    for (const Move& move : moves) ++times_moved_[{move.topic, move.partition}];
    started_.insert(started_.end(), started.begin(), started.end());
    report(fmt::format("moving {} replicas off broker {}", started.size(), broker_));
    return {};
  }

  Status await_moves(const DrainStep& step) {
    if (options_.throttle != 0) {
      // The moves of an earlier run get this run's rate.
      const bool is_set = !throttled_.empty();
      for (const Reassignment& r : step.running) throttled_[{r.topic, r.partition}] = r.replicas;
      TRY(is_set ? keep_throttles(cluster_, step.running, options_.throttle)
                 : set_throttles(cluster_, {}, options_.throttle));
    }
    if (step.stopped_destination)
      report(
          fmt::format("waiting for broker {}, which is down. If it will not return, undo its moves with "
                      "`moldau reassign cancel`",
                      *step.stopped_destination));
    else
      report(transfer_summary(cluster_, step.running));
    return {};
  }

  Status remove_own_throttle() {
    if (throttled_.empty()) return {};
    TRY(end_throttles(cluster_, throttled_, former_rates_));
    throttled_.clear();
    return {};
  }

  Status finish(const DrainStep& step) {
    const std::string moved = count_phrase(std::ssize(times_moved_), "replica");
    if (step.kind == DrainStep::Kind::kFinished) {
      forget_broker(cluster_, broker_, warn_);
      session_.conclude(fmt::format("Broker {} is not registered.", broker_),
                        result("not registered", started_));
    } else if (options_.drain_only) {
      session_.conclude(
          fmt::format("Moved {} off broker {}, which is now empty and still registered.", moved, broker_),
          result("drained", started_));
    } else {
      TRY(unregister_drained(cluster_, broker_, step.is_voter, warn_));
      session_.conclude(fmt::format("Moved {} off broker {}, and unregistered it.", moved, broker_),
                        result("unregistered", started_));
    }
    return {};
  }

  Description result(std::string_view outcome, const std::vector<Move>& moves) const {
    Table table{"moves", {"topic", "partition", "target"}, {}};
    for (const Move& move : moves) table.rows.push_back({move.topic, move.partition, move.replicas});
    return {{{"broker", broker_}, {"result", outcome}}, {std::move(table)}};
  }

  Session& session_;
  Cluster& cluster_;
  const DecommissionOptions& options_;
  const int32_t broker_;
  const Warn warn_ = [this](const std::string& line) { session_.warn(line); };
  std::vector<Move> started_;
  std::map<std::pair<std::string, int32_t>, int> times_moved_;
  std::string reported_;
  MovedPartitions throttled_;
  std::map<int32_t, ThrottleKeys> former_rates_;
  bool cordoned_ = false;
};

}  // namespace

Status decommission_broker(Session& session, const DecommissionOptions& options) {
  return Decommission(session, options).run();
}

}  // namespace moldau::cli
