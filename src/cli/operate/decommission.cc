#include "cli/operate/decommission.h"

#include <fmt/format.h>

#include <utility>

#include "client/admin/throttles.h"
#include "client/admin/transfer.h"
#include "client/operate/drain.h"
#include "client/operate/healing_exclusion.h"
#include "client/operate/survey.h"

namespace moldau::cli {
namespace {

constexpr Duration kDrainPollInterval = std::chrono::milliseconds(500);

class Decommission {
 public:
  Decommission(Session& session, const DecommissionOptions& options)
      : session_(session), cluster_(session.cluster), options_(options) {}

  Status run() {
    using enum DrainStep::Kind;
    for (bool first = true;; first = false) {
      TRY_ASSIGN(const DrainStep step, settled_step(first));
      if (first && step.kind == kFinished)
        session_.warn(
            fmt::format("broker {} is not registered and has no replicas, so there is nothing to "
                        "remove. Check the id with `moldau cluster describe`",
                        options_.broker));
      if (options_.dry_run) return print_result("dry run: nothing was changed", step.moves);
      if (step.kind == kFinished)
        end_healing_exclusion(cluster_, options_.broker, warn_);
      else if (step.excludes_from_healing && !std::exchange(excluded_, true))
        exclude_from_healing(cluster_, options_.broker, warn_);
      if (step.kind == kStartMoves) {
        TRY(start_moves(step.moves));
        continue;
      }
      if (step.kind == kAwaitMoves) {
        TRY(await_moves(step));
      } else {
        if (step.kind != kFinished || throttled_) TRY(remove_own_throttle());
        if (step.kind == kFinished) return print_result("not registered", started_);
        if (options_.drain_only) return print_result("drained", started_);
        if (step.kind == kUnregister) return unregister();
        const std::string next =
            step.is_voter
                ? fmt::format("It is a voter: run `moldau quorum remove {}`, then stop it", options_.broker)
                : "Stop it now";
        report(fmt::format("broker {} has no replicas. {}; it is unregistered once it is fenced",
                           options_.broker, next));
      }
      cluster_.wire().pause(kDrainPollInterval);
    }
  }

 private:
  // A drain may take hours, so it outlasts a change of the controller.
  Result<health::ClusterState> survey(bool first) {
    Result<health::ClusterState> state = survey_cluster(cluster_);
    for (Retry retry(cluster_);
         !state && !first &&
         retry.again(ErrorCode::kNetworkException, "the state of the cluster: " + state.error().message);)
      state = survey_cluster(cluster_);
    return state;
  }

  Result<DrainStep> settled_step(bool first) {
    return settled_drain_step(options_.broker, [&] {
      Result<health::ClusterState> state = survey(first);
      if (std::exchange(first, false) && state && state->quorum.voter(options_.broker))
        session_.warn(fmt::format("node {0} is also a voter, and stays one until `moldau quorum remove {0}`",
                                  options_.broker));
      return state;
    });
  }

  void report(std::string line) {
    if (line != reported_) session_.warn(line);
    reported_ = std::move(line);
  }

  Status start_moves(const std::vector<Move>& moves) {
    TRY(start_drain_moves(cluster_, moves, options_.throttle));
    throttled_ = options_.throttle != 0;
    started_.insert(started_.end(), moves.begin(), moves.end());
    report(fmt::format("moving {} replicas off broker {}", moves.size(), options_.broker));
    return {};
  }

  Status await_moves(const DrainStep& step) {
    if (!throttled_) TRY(throttle_running_moves());  // moves of an earlier run get this run's rate
    if (step.stopped_destination)
      report(
          fmt::format("waiting for broker {}, which is down. If it will not return, undo its moves with "
                      "`moldau reassign cancel`",
                      *step.stopped_destination));
    else
      report(transfer_summary(cluster_, step.running));
    return {};
  }

  Status throttle_running_moves() {
    if (options_.throttle == 0) return {};
    throttled_ = true;
    return set_throttles(cluster_, {}, options_.throttle);
  }

  // With --throttle it also removes the throttle of an earlier run that was interrupted.
  Status remove_own_throttle() {
    if (options_.throttle == 0 || (removed_throttle_ && !throttled_)) return {};
    TRY_ASSIGN(const bool removed_all, remove_throttles(cluster_));
    if (!removed_all) session_.warn(kThrottleRemains);
    throttled_ = false;
    removed_throttle_ = true;
    return {};
  }

  Status unregister() {
    TRY(unregister_drained(cluster_, options_.broker, warn_));
    return print_result("unregistered", started_);
  }

  Status print_result(std::string_view result, const std::vector<Move>& moves) {
    Table table{"moves", {"topic", "partition", "target"}, {}};
    for (const Move& move : moves) table.rows.push_back({move.topic, move.partition, move.replicas});
    print(session_.out, session_.format,
          Description{{{"broker", options_.broker}, {"result", result}}, {std::move(table)}});
    return {};
  }

  Session& session_;
  Cluster& cluster_;
  const DecommissionOptions& options_;
  const Warn warn_ = [this](const std::string& line) { session_.warn(line); };
  std::vector<Move> started_;
  std::string reported_;
  bool excluded_ = false, throttled_ = false, removed_throttle_ = false;
};

}  // namespace

Status decommission_broker(Session& session, const DecommissionOptions& options) {
  return Decommission(session, options).run();
}

}  // namespace moldau::cli
