// Scenarios in which the configuration, the replicas or the leader of a partition with slack are changed on purpose.
#include <numeric>

#include "sim/whole/cluster_stage.h"
#include "sim/whole/scenarios.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

void expect_no_commits_for(ClusterStage& s, Duration how_long) {
  s.run_for(1s);  // until what is under way has arrived
  const int64_t committed = s.committed_end();
  s.expect_for(how_long, "nothing is committed", [&] { return s.committed_end() == committed; });
}

void expect_never_leaderless(ClusterStage& s) {
  s.expect("the partition always had a leader", s.times_met("a partition without a leader") == 0);
}

// `key` raises k to 3 while the laggard lacks committed records, so the slack must stay. Then the leader dies.
void k_changes(ClusterStage& s, std::string_view key) {
  const Roles r = stall_a_follower(s);
  s.expect_done("raising k", s.admin().set_config(key, "3"));
  expect_no_commits_for(s, 1s);
  s.expect("the slack stays", s.partition().slack == 1);
  s.kill(r.leader);
  expect_clean_winner(s, r.holder);
  expect_no_commits_for(s, 1s);
  s.expect_done("lowering k", s.admin().set_config(key, "2"));
  s.await_commits();
  s.start(r.leader);
  s.await_full_isr(1);
  s.expect_done("raising k", s.admin().set_config(key, "3"));
  s.await_full_isr(0);
  s.await_commits();
  s.expect_done("lowering k", s.admin().set_config(key, "2"));
  s.await_full_isr(1);
}

void stalled_follower_delays_nothing(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  for (const Instant end = s.now() + 5s; s.now() < end && s.cluster().report().clean();) {
    const int64_t before = s.acknowledged();
    s.await(
        "the next acknowledgement comes within 500 ms", [&] { return s.acknowledged() > before; }, 500ms);
  }
  s.expect("the laggard is still in the ISR", s.in_isr(r.laggard));
  // The control: the same stall without quorum acknowledgements.
  s.heal(r.leader, r.laggard);
  s.await("the laggard catches up", [&] { return s.log_end(r.laggard) >= s.committed_end(); });
  s.expect_done("switching k off", s.admin().set_config("quorum.required.acks", "-1"));
  s.await_full_isr(0);
  s.cut(r.leader, r.laggard);
  expect_no_commits_for(s, 3s);
}

void slow_follower_joins(ClusterStage& s) {
  const Roles r = roles_of(s);
  s.kill(r.laggard);
  s.await("the slack falls to 0", [&] { return s.partition().slack == 0; });
  s.cluster().world().network().set_latency(s.node(r.leader).machine->host(),
                                            s.node(r.laggard).machine->host(), 100ms);
  s.start(r.laggard);
  s.await("the follower joins", [&] { return s.in_isr(r.laggard); });
  s.expect("it lacks committed records, and the slack has grown with it",
           s.log_end(r.laggard) < s.committed_end() && s.partition().slack == 1);
  s.await_commits();
}

// Makes `preferred` the first replica, stalls the laggard and requests a preferred election.
void begin_hand_over(ClusterStage& s, const Roles& r, int preferred) {
  const int other = preferred == r.holder ? r.laggard : r.holder;
  s.expect_done("reordering the replicas", s.admin().reassign(std::vector{preferred, r.leader, other}));
  s.await_full_isr(1);
  s.expect("the leader stays", s.leader() == r.leader);
  s.cut(r.laggard, r.leader);
  s.cut(r.laggard, r.holder);
  s.await_commits();
  s.expect_done("the preferred election", s.admin().elect_preferred());
  s.await(
      "the hand-over ends within 2 s", [&] { return s.times_met("a hand-over ended") > 0; }, 2s);
  s.expect("the laggard is left out", !s.in_isr(r.laggard));
}

void hand_over_beside_stalled_follower(ClusterStage& s) {
  const Roles r = roles_of(s);
  begin_hand_over(s, r, r.holder);
  s.expect("the preferred replica leads", s.leader() == r.holder);
  s.await_commits();
  expect_never_leaderless(s);
}

void hand_over_to_stalled_follower(ClusterStage& s) {
  const Roles r = roles_of(s);
  begin_hand_over(s, r, r.laggard);
  s.await_commits();
  s.expect("the leader stays", s.leader() == r.leader && !s.partition().hand_over);
}

void shutdown_beside_stalled_follower(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  s.stop_cleanly(r.leader);
  s.expect("the holder leads", s.leader() == r.holder);
  s.await_commits();
  expect_never_leaderless(s);
}

// The added replica never fetches, so the slack stays.
void reassignment_is_cancelled(ClusterStage& s) {
  const ReplicaList before = s.partition().replicas;
  int spare = s.cluster().plan().first_broker();
  while (before.contains(BrokerId(spare))) ++spare;
  const Roles r = stall_a_follower(s);
  s.cut(r.leader, spare);
  s.expect_done("the reassignment", s.admin().reassign(std::vector{r.leader, r.laggard, spare}));
  s.await_commits();
  s.expect("it is under way with slack", s.partition().is_reassigning() && s.partition().slack == 1);
  s.expect_done("the cancellation", s.admin().reassign(std::nullopt));
  s.await("the reassignment ends", [&] { return !s.partition().is_reassigning(); });
  s.expect("the added replica is gone",
           s.partition().replicas.size() == 3 && !s.partition().replicas.contains(BrokerId(spare)));
  // The leader epoch has risen, and the laggard hasn't fetched in the new one.
  s.await(
      "the laggard is left out within 1 s", [&] { return !s.in_isr(r.laggard); }, 1s);
  s.await_commits();
  s.expect("the leader stays", s.leader() == r.leader);
}

// The replica to be removed is one of the two that have all committed records.
void replicas_shrink_to_two(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  const int kept = s.toss() ? r.leader : r.holder;
  s.expect_done("the reassignment", s.admin().reassign(std::vector{r.laggard, kept}));
  s.await_commits();
  s.expect_for(2s, "it waits for the laggard", [&] { return s.partition().replicas.size() == 3; });
  s.heal(r.leader, r.laggard);
  s.await_full_isr(0);
  s.expect("two replicas remain",
           s.partition().replicas.size() == 2 && s.in_isr(kept) && s.in_isr(r.laggard));
  s.await_commits();
}

void replicas_grow_to_five_and_back(ClusterStage& s) {
  std::vector<int32_t> all(5);
  std::iota(all.begin(), all.end(), s.cluster().plan().first_broker());
  s.expect_done("growing", s.admin().reassign(all));
  s.await_full_isr(3);
  s.expect_done("raising k", s.admin().set_config("quorum.required.acks", "3"));
  s.await_full_isr(2);
  const Roles r = stall_a_follower(s);
  s.kill(r.leader);
  s.await_election();
  s.await_commits();
  std::erase(all, r.leader);
  std::erase(all, s.leader());
  s.expect_done("shrinking", s.admin().reassign(all));
  s.await_full_isr(0);
  s.expect_done("lowering k", s.admin().set_config("quorum.required.acks", "2"));
  s.await_full_isr(1);
  s.await_commits();
}

}  // namespace

std::vector<Scenario> change_scenarios() {
  return {
      {.name = "QuorumRequiredAcksChanges",
       .script = [](ClusterStage& s) { k_changes(s, "quorum.required.acks"); }},
      {.name = "MinInsyncReplicasChanges",
       .script = [](ClusterStage& s) { k_changes(s, "min.insync.replicas"); }},
      {.name = "StalledFollowerDelaysNothing", .script = stalled_follower_delays_nothing},
      {.name = "SlowFollowerJoins", .script = slow_follower_joins, .producer_pause_ms = 20},
      {.name = "HandOverBesideStalledFollower", .script = hand_over_beside_stalled_follower},
      {.name = "HandOverToStalledFollower", .script = hand_over_to_stalled_follower},
      {.name = "ShutdownBesideStalledFollower", .script = shutdown_beside_stalled_follower},
      {.name = "ReassignmentIsCancelled", .script = reassignment_is_cancelled, .spare_brokers = 1},
      {.name = "ReplicasShrinkToTwo", .script = replicas_shrink_to_two},
      {.name = "ReplicasGrowToFiveAndBack", .script = replicas_grow_to_five_and_back, .spare_brokers = 2},
  };
}

}  // namespace moldau::sim
