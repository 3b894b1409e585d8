// The next step follows from the cluster's state, so the console keeps nothing between calls, and the command can take over.
#include <fmt/format.h>

#include <array>
#include <utility>

#include "console/api/brokers/handlers.h"
#include "console/api/input.h"
#include "console/api/warnings.h"
#include "operations/admin/throttles.h"
#include "operations/operate/drain.h"

namespace moldau::console {
namespace {

using client::DrainStep;

std::string_view drain_step_name(const DrainStep& step) {
  constexpr std::array kNames{"move", "await_moves", "await_stop", "unregister", "finished"};
  return kNames.at(std::to_underlying(step.kind));
}

Result<int32_t> drained_broker(const Call& call) {
  TRY_ASSIGN(const int64_t id, integer_parameter(call, "broker", {}));
  return static_cast<int32_t>(id);
}

std::unexpected<Error> drain_failure(int32_t broker, const Error& error) {
  const ErrorCode code = error.code;
  const std::string& message = error.message;
  if (code == ErrorCode::kClusterAuthorizationFailed || code == ErrorCode::kTopicAuthorizationFailed)
    return fail(code,
                "You may not plan a decommissioning. That needs Describe on the cluster, and Describe and "
                "DescribeConfigs on all topics.");
  if (code == ErrorCode::kInvalidReplicationFactor)
    return fail(code,
                "Too few other brokers are running to take the replicas. Add a broker, or lower the "
                "replication factor with a reassignment.");
  return fail(code, fmt::format("Broker {} cannot be decommissioned now: {}.", broker, message));
}

Result<DrainStep> drain_step_of(client::Cluster& cluster, int32_t broker) {
  auto step = client::find_drain_step(cluster, broker);
  if (step) return step;
  return drain_failure(broker, step.error());
}

}  // namespace

Result<json::Object> get_decommission(const Call& call) {
  TRY_ASSIGN(const int32_t broker, drained_broker(call));
  TRY_ASSIGN(const DrainStep step, drain_step_of(call.cluster, broker));
  return json::Object{{"step", drain_step_name(step)},
                      {"to_move", step.moves.size()},
                      {"moving", step.running.size()},
                      {"stopped_destination", json::or_null(step.stopped_destination)},
                      {"voter", step.is_voter}};
}

Result<json::Object> advance_decommission(const Call& call) {
  TRY_ASSIGN(const int32_t broker, drained_broker(call));
  TRY_ASSIGN(const Fields body, Fields::of(call.body, {"step", "throttle"}));
  TRY_ASSIGN(const std::string confirmed, body.text("step"));
  if (confirmed != "move" && confirmed != "unregister")
    return invalid_request("step must be move or unregister.");
  TRY_ASSIGN(const auto throttle,
             body.optional_integer("throttle", {1, std::numeric_limits<int64_t>::max()}));
  TRY_ASSIGN(const DrainStep step, drain_step_of(call.cluster, broker));
  if (drain_step_name(step) != confirmed)
    return invalid_request(fmt::format("The next step for broker {} is {}, so nothing was changed.", broker,
                                       drain_step_name(step)));
  Warnings warnings;
  const client::Warn warn = [&](const std::string& line) { warnings.add(fmt::format("Note: {}.", line)); };
  if (step.kind == DrainStep::Kind::kUnregister) {
    TRY(client::unregister_drained(call.cluster, broker, step.is_voter, warn));
  } else {
    if (step.is_up) client::cordon_broker(call.cluster, broker, warn);
    if (const auto started = client::start_drain_moves(call.cluster, step.moves, throttle.value_or(0));
        !started) {
      client::MovedPartitions own;
      for (const client::Move& move : step.moves) own[{move.topic, move.partition}] = move.replicas;
      if (throttle) std::ignore = client::end_throttles(call.cluster, std::move(own));
      return std::unexpected(started.error());
    }
  }
  return warnings.done();
}

}  // namespace moldau::console
