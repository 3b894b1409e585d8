#include "controller/status/controller_status.h"

#include <algorithm>

#include "controller/partition/replica_states.h"
#include "controller/state/demoted_brokers.h"

namespace moldau {
namespace {

// The index knows whom it carries; of a shutdown or a start nobody knows more.
int64_t most_records(const ControllerView& view, const Cause& cause) {
  return cause.node == kNoBroker ? 0 : static_cast<int64_t>(view.index.carried_by(cause.node).size());
}

ControllerStatus::LeavingBroker leaving_broker(const ControllerView& view, BrokerId id) {
  ControllerStatus::LeavingBroker leaving{id, view.index.led_by(id), view.sessions.shutdown_offset(id), {}};
  if (!leaving.until) return leaving;
  view.image.brokers().for_each([&](BrokerId other, const BrokerRegistration& broker) {
    if (broker.is_active() && !view.sessions.is_shutting_down(other) && !view.is_degraded(other) &&
        view.sessions.offset_of(other) < *leaving.until)
      leaving.behind.push_back(other);
  });
  return leaving;
}

}  // namespace

ControllerStatus observe(const ControllerView& view, RunningOperations& operations,
                         const ControllerTermFacts& term, Instant now) {
  operations.drop_done(view.image, view.sessions);
  ControllerStatus status;
  status.node = view.options.node_id;
  status.term = term;
  status.active_for = now - term.active_since;
  status.reassigning = static_cast<int64_t>(operations.reassigned_since().size());
  status.reassignments_completed = operations.reassignments().completed;
  status.reassigning_for = now - operations.reassignments().since;
  for (const auto& [which, reason] : term.healing.moves)  // first, so that all are listed
    if (const auto at = operations.reassigned_since().find(which); at != operations.reassigned_since().end())
      status.reassigned.push_back({which, now - at->second});
  for (const auto& [which, since] : operations.reassigned_since()) {
    if (status.reassigned.size() >= kMostListed) break;
    if (!term.healing.moves.contains(which)) status.reassigned.push_back({which, now - since});
  }
  status.elections = awaited_reports(view, kMostListed, now);
  status.with_placeholders = static_cast<int64_t>(view.index.with_placeholders().size());
  for (const TopicPartition& which : view.index.with_placeholders()) {
    if (status.placeholders.size() == kMostListed) break;
    status.placeholders.push_back(which);
  }
  view.image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    if (!broker.fenced && broker.in_controlled_shutdown) status.leaving.push_back(leaving_broker(view, id));
    if (const auto* verdict = view.degraded && !broker.fenced ? view.degraded->find(id) : nullptr)
      status.degraded.push_back({id, verdict->cause, now - verdict->since});
    if (is_demoted(view.image, id)) status.demoted.push_back(id);
  });
  for (const auto& [cause, pass] : operations.passes())
    status.passes.push_back({cause, pass, now - pass.since, most_records(view, cause)});
  for (const RunningOperations::Deletion& deletion : operations.deletions())
    status.deletions.push_back({deletion.topic, now - deletion.since, deletion.brokers});
  for (const auto& [broker, queue] : operations.removals()) {
    status.removals.push_back({broker, 0});
    for (const RunningOperations::Removal& removal : queue)
      status.removals.back().replicas += removal.replicas;
  }
  return status;
}

PartitionHistory history_of(const ControllerView& view, const TransitionRing& ring, Offset committed_end,
                            std::string_view topic, PartitionId partition) {
  PartitionHistory history{std::string(topic), partition, {}, {}, {}, committed_end};
  const TopicImage* image = view.image.topic(topic);
  if (image) {
    if (const PartitionRegistration* now = image->partition(partition)) {
      history.now = *now;
      if (!now->has_leader()) history.election = preview_unclean_election(view, {image->id, partition}, *now);
      for (int32_t id : now->replicas.raw())
        history.replica_states.emplace_back(id, name_of(state_of(view.image, now, BrokerId(id))));
    }
  }
  auto& entries = history.transitions;
  entries =
      with_replica_changes(view, ring.of(view.image, topic, partition, kMostTransitions),
                           {image ? image->id : Uuid(), partition}, history.now ? &*history.now : nullptr);
  if (entries.size() > kMostTransitions) entries.erase(entries.begin(), entries.end() - kMostTransitions);
  return history;
}

}  // namespace moldau
