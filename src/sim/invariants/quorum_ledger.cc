#include "sim/invariants/quorum_ledger.h"

#include <fmt/format.h>

#include "sim/invariants/rare_events.h"

namespace moldau::sim {

void QuorumLedger::begins(int node, Node& known, const Quorum& quorum) {
  if (quorum.epoch() < known.durable_epoch)
    report_.violate("I10", fmt::format("node {}: it begins in epoch {} and had been in {}", node,
                                       quorum.epoch().value, known.durable_epoch.value));
  if (quorum.epoch() == known.durable_epoch && known.durable_vote && quorum.voted_for() &&
      quorum.voted_for()->id != known.durable_vote->id)
    report_.violate(
        "I10", fmt::format("node {}: in epoch {} it has voted for {}, and had for {}", node,
                           quorum.epoch().value, quorum.voted_for()->id.value, known.durable_vote->id.value));
  if (quorum.epoch() == known.durable_epoch && known.durable_vote && !quorum.voted_for() &&
      quorum.leader().leader == kNoBroker)
    report_.violate("I10",
                    fmt::format("node {}: its vote of epoch {} is forgotten", node, quorum.epoch().value));
}

// One that stood still meanwhile has just begun to find out.
void QuorumLedger::check_outdated(int node, Node& known, Instant now) {
  const bool outdated =
      known.role == Quorum::Role::kLeader && !leaders_.empty() && leaders_.rbegin()->first > known.epoch;
  const bool stood_still = now - known.looked_at > std::chrono::milliseconds(500);
  known.looked_at = now;
  if (!outdated) return known.outdated_since.reset();
  if (!known.outdated_since || stood_still) known.outdated_since = now;
  if (now - *known.outdated_since < outdated_leader_may_last_) return;
  report_.violate("check-quorum",
                  fmt::format("node {}: it leads the quorum in epoch {} although another leads in "
                              "epoch {}",
                              node, known.epoch.value, leaders_.rbegin()->first.value));
  known.outdated_since = now;
}

void QuorumLedger::look(int node, uint64_t incarnation, const RaftDriver& raft, Instant now) {
  const Quorum& quorum = raft.quorum();
  Node& known = nodes_[node];
  if (known.incarnation != incarnation) {
    if (known.incarnation != 0) begins(node, known, quorum);
    known.incarnation = incarnation;
    known.epoch = LeaderEpoch(-1);
    known.role = Quorum::Role::kUnattached;
  }
  if (known.epoch > quorum.epoch())
    report_.violate("I1", fmt::format("node {}: its raft epoch falls from {} to {}", node, known.epoch.value,
                                      quorum.epoch().value));
  const bool became_leader = quorum.role() == Quorum::Role::kLeader &&
                             (known.role != Quorum::Role::kLeader || known.epoch != quorum.epoch());
  if (known.role == Quorum::Role::kLeader && quorum.role() == Quorum::Role::kResigned)
    rare_.met("a controller resigned");
  if (known.role != Quorum::Role::kCandidate && quorum.role() == Quorum::Role::kCandidate)
    rare_.met("a controller stood for election");
  if (known.role == Quorum::Role::kProspective && quorum.role() == Quorum::Role::kFollower)
    rare_.met("a prospective controller went back");
  known.epoch = quorum.epoch();
  known.role = quorum.role();
  if (became_leader) {
    const auto [at, is_new] = leaders_.emplace(quorum.epoch(), Led{node, incarnation});
    if (at->second.node != node)
      report_.violate("I1", fmt::format("node {}: it leads the quorum in epoch {}, as node {} did", node,
                                        quorum.epoch().value, at->second.node));
    else if (at->second.incarnation != incarnation)
      report_.violate("I1", fmt::format("node {}: it goes on leading the quorum in epoch {} after a restart",
                                        node, quorum.epoch().value));
    if (is_new && leaders_.size() > 1) rare_.met("the active controller changed");
    // One that stood still while a later one was elected may count its votes now: it commits nothing any more.
    // A bad node is not watched, so only its records show that it has led.
    const bool is_outdated = std::max(leaders_.rbegin()->first, committed_.epoch) > quorum.epoch();
    if (!is_outdated && raft.next_offset() < committed_.offset)
      report_.violate(
          "I3", fmt::format("node {}: it leads the quorum in epoch {} with a log up to {}; committed is {}",
                            node, quorum.epoch().value, raft.next_offset().value, committed_.offset.value));
  }
  highest_ = std::max(highest_, quorum.epoch());
  // One that still waits for its quorum-state hasn't begun to lead, and hears nothing meanwhile.
  if (raft.settled()) check_outdated(node, known, now);
  if (raft.takes_part() && raft.settled()) {
    known.durable_epoch = quorum.epoch();
    known.durable_vote = quorum.voted_for();
  }
}

}  // namespace moldau::sim
