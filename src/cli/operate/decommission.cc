#include "cli/operate/decommission.h"

#include <fmt/format.h>

#include <utility>

#include "cli/operate/drain_step.h"
#include "cli/operate/healing_exclusion.h"
#include "cli/operate/survey.h"
#include "client/admin/throttles.h"
#include "client/admin/transfer.h"
#include "protocol/messages/unregister_broker.h"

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
        end_healing_exclusion(session_, options_.broker);
      else if (first)
        exclude_from_healing(session_, options_.broker);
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

  // A reassignment that completes during a survey can show its old and new replicas together. A plan made from that would
  // raise the replication factor, or fail for lack of brokers. So two surveys in a row must agree on new moves and on errors.
  Result<DrainStep> settled_step(bool first) {
    for (std::optional<Result<DrainStep>> previous;; first = false) {
      TRY_ASSIGN(const health::ClusterState state, survey(first));
      if (first && state.quorum.voter(options_.broker))
        session_.warn(fmt::format("node {0} is also a voter, and stays one until `moldau quorum remove {0}`",
                                  options_.broker));
      Result<DrainStep> step = next_drain_step(state, options_.broker);
      if (step && step->moves.empty()) return step;
      if (previous && previous->has_value() == step.has_value() &&
          (!step || (*previous)->moves == step->moves))
        return step;
      previous = std::move(step);
    }
  }

  void report(std::string line) {
    if (line != reported_) session_.warn(line);
    reported_ = std::move(line);
  }

  Status start_moves(const std::vector<Move>& moves) {
    std::vector<ReassignmentWish> targets;
    targets.reserve(moves.size());
    for (const Move& move : moves) targets.push_back({move.topic, move.partition, move.replicas});
    TRY(throttle(targets));
    TRY_ASSIGN(const auto results, alter_reassignments(cluster_, targets, true));
    for (const ReassignmentAnswer& result : results)
      if (result.error != ErrorCode::kNone &&
          result.error != ErrorCode::kUnknownTopicOrPartition)  // deleted meanwhile
        return fail(ErrorCode::kInvalidReplicaAssignment,
                    result.message + " (moves that have started go on)");
    started_.insert(started_.end(), moves.begin(), moves.end());
    report(fmt::format("moving {} replicas off broker {}", moves.size(), options_.broker));
    return {};
  }

  Status await_moves(const DrainStep& step) {
    if (!throttled_) TRY(throttle({}));  // moves of an earlier run get this run's rate
    if (step.stopped_destination)
      report(
          fmt::format("waiting for broker {}, which is down. If it will not return, undo its moves with "
                      "`moldau reassign cancel`",
                      *step.stopped_destination));
    else
      report(transfer_summary(cluster_, step.running));
    return {};
  }

  Status throttle(std::span<const ReassignmentWish> targets) {
    if (options_.throttle == 0) return {};
    throttled_ = true;
    return set_throttles(cluster_, targets, options_.throttle);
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
    TRY_ASSIGN(const auto reply,
               cluster_.ask(protocol::UnregisterBrokerRequest{.broker_id = options_.broker}));
    const auto error = static_cast<ErrorCode>(reply->error_code);
    if (error != ErrorCode::kNone && error != ErrorCode::kBrokerIdNotRegistered)
      return std::unexpected(
          answer_error(fmt::format("broker {}", options_.broker), reply->error_code, reply->error_message));
    end_healing_exclusion(session_, options_.broker);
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
  std::vector<Move> started_;
  std::string reported_;
  bool throttled_ = false, removed_throttle_ = false;
};

}  // namespace

Status decommission_broker(Session& session, const DecommissionOptions& options) {
  return Decommission(session, options).run();
}

}  // namespace moldau::cli
