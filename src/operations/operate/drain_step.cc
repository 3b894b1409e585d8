#include "operations/operate/drain_step.h"

#include <fmt/format.h>

namespace moldau::client {
namespace {

// With the replicas that each partition has once its reassignment is complete.
std::vector<TopicInfo> target_assignments(const health::ClusterState& state) {
  std::vector<TopicInfo> topics;
  for (const health::SurveyedPartition& p : state.partitions) {
    if (topics.empty() || topics.back().name != p.topic) topics.push_back({.name = p.topic});
    PartitionInfo target{.index = p.index, .replicas = p.replicas};
    for (const int32_t id : p.removing) std::erase(target.replicas, id);
    topics.back().partitions.push_back(std::move(target));
  }
  return topics;
}

}  // namespace

Result<DrainStep> next_drain_step(const health::ClusterState& state, int32_t broker,
                                  const std::set<int32_t>& cordoned) {
  using enum DrainStep::Kind;
  std::vector<Broker> usable;
  for (const auto& [id, known] : state.brokers)
    if (state.is_up(id)) usable.push_back({BrokerId(id), {}, known.rack});
  DrainStep step{.is_voter = state.quorum.voter(broker) != nullptr};
  auto moves = plan_moves(target_assignments(state), usable, {.from = {broker}, .cordoned = cordoned});
  if (!moves)
    return fail(moves.error().code,
                fmt::format("{}. Add a broker, or lower the replication factor of that topic with `moldau "
                            "reassign start TOPIC --from {} --replication-factor N`",
                            moves.error().message, broker));
  step.moves = std::move(moves->moves);
  for (const health::SurveyedPartition& p : state.partitions) {
    if (std::ranges::find(p.removing, broker) != p.removing.end()) {
      step.running.push_back({p.topic, p.index, p.replicas, p.adding, p.removing});
      for (const int32_t id : p.adding)
        if (id >= 0 && !state.is_up(id)) step.stopped_destination = id;
    } else if (p.leader < 0 && p.has_replica_on(broker)) {
      return fail(
          ErrorCode::kLeaderNotAvailable,
          fmt::format("{}-{} has no leader to copy from. Start one of its brokers, or delete the topic",
                      p.topic, p.index));
    }
  }
  step.is_up = state.is_up(broker);
  if (!step.moves.empty())
    step.kind = kStartMoves;
  else if (!step.running.empty())
    step.kind = kAwaitMoves;
  else if (const auto at = state.brokers.find(broker); at != state.brokers.end())
    step.kind = at->second.condition == health::BrokerCondition::kFenced ? kUnregister : kAwaitStop;
  return step;
}

}  // namespace moldau::client
