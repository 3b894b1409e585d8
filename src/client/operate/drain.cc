#include "client/operate/drain.h"

#include <fmt/format.h>

#include "client/admin/throttles.h"
#include "protocol/messages/unregister_broker.h"

namespace moldau::client {

Result<DrainStep> settled_drain_step(int32_t broker,
                                     const std::function<Result<health::ClusterState>()>& survey) {
  for (std::optional<Result<DrainStep>> previous;;) {
    TRY_ASSIGN(const health::ClusterState state, survey());
    Result<DrainStep> step = next_drain_step(state, broker);
    if (step && step->moves.empty()) return step;
    if (previous && previous->has_value() == step.has_value() && (!step || (*previous)->moves == step->moves))
      return step;
    previous = std::move(step);
  }
}

Status start_drain_moves(Cluster& cluster, const std::vector<Move>& moves, int64_t throttle) {
  std::vector<ReassignmentWish> targets;
  targets.reserve(moves.size());
  for (const Move& move : moves) targets.push_back({move.topic, move.partition, move.replicas});
  if (throttle != 0) TRY(set_throttles(cluster, targets, throttle));
  TRY_ASSIGN(const auto results, alter_reassignments(cluster, targets, true));
  for (const ReassignmentAnswer& result : results)
    if (result.error != ErrorCode::kNone &&
        result.error != ErrorCode::kUnknownTopicOrPartition)  // deleted meanwhile
      return fail(ErrorCode::kInvalidReplicaAssignment, result.message + " (moves that have started go on)");
  return {};
}

Status unregister_drained(Cluster& cluster, int32_t broker, const Warn& warn) {
  TRY_ASSIGN(const auto reply, cluster.ask(protocol::UnregisterBrokerRequest{.broker_id = broker}));
  const auto error = static_cast<ErrorCode>(reply->error_code);
  if (error != ErrorCode::kNone && error != ErrorCode::kBrokerIdNotRegistered)
    return std::unexpected(
        answer_error(fmt::format("broker {}", broker), reply->error_code, reply->error_message));
  end_healing_exclusion(cluster, broker, warn);
  return {};
}

}  // namespace moldau::client
