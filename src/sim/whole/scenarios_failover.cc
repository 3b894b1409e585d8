// Scenarios in which a leader with slack fails.
#include <fmt/format.h>

#include <algorithm>

#include "protocol/messages/alter_partition.h"
#include "protocol/messages/fetch.h"
#include "raft/driver/raft_driver.h"
#include "sim/whole/cluster_stage.h"
#include "sim/whole/scenarios.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

void expect_unclean_winner(ClusterStage& s, int broker) {
  s.await_election();
  s.expect(fmt::format("broker {} wins an election that is marked as unclean", broker),
           s.leader() == broker && s.partition().recovery_state == LeaderRecoveryState::kRecovering);
}

// As many followers as the slack allows lag for 10 s. The leader dies just after an acknowledgement.
void longest_log_wins(ClusterStage& s) {
  const int leader = s.leader();
  std::vector<int> laggards = s.followers();
  laggards.resize(static_cast<size_t>(s.partition().slack));
  for (const int id : laggards) s.cut(leader, id);
  s.run_for(10s);
  s.await_commits();
  for (const int id : laggards)
    s.expect("a laggard in the ISR lacks committed records",
             s.in_isr(id) && s.log_end(id) < s.committed_end());
  s.kill(leader);
  s.await_election();
  s.expect("a holder wins a clean election",
           std::ranges::count(laggards, s.leader()) == 0 && s.partition().slack > 0);
  s.await_commits();
}

void old_tail_returns(ClusterStage& s) {
  const Roles r = roles_of(s);
  s.cut(r.leader, r.laggard);
  s.cut(r.leader, r.holder);
  s.run_for(6s);
  s.cut_from_controllers(r.leader);
  s.await_election();
  const int64_t old_end = s.log_end(s.leader());
  s.await("the new leader commits", [&] { return s.committed_end() > old_end; });
  s.pause_producers();
  s.heal_to_controllers(r.leader);
  s.await("the old leader is unfenced", [&] { return !s.registration(r.leader).fenced; });
  s.expect_for(1s, "the old leader is no member",
               [&] { return !s.partition().is_member(BrokerId(r.leader)); });
  const int second = s.leader(), third = second == r.holder ? r.laggard : r.holder;
  s.expect("the old leader has the longest log", s.log_end(r.leader) > s.log_end(second));
  s.kill(second);
  s.await("the third broker leads", [&] { return s.leader() == third; });
  const int64_t truncations = s.times_met("a log was cut");
  s.heal(r.leader, third);
  s.await("the old leader truncates and joins",
          [&] { return s.times_met("a log was cut") > truncations && s.in_isr(r.leader); });
  s.resume_producers();
  s.await_commits();
}

void deposed_leader_goes_on(ClusterStage& s) {
  const int deposed = s.leader();
  s.cut_from_controllers(deposed);
  s.await_election();
  const int64_t epoch_start = s.log_end(s.leader());
  s.await_commits();
  const ReplicaSight& sight = s.replica(deposed);
  s.expect("the deposed leader still appends", sight.leads && sight.log_end > epoch_start);
  s.expect("it commits nothing that the new leader lacked", sight.high_watermark <= epoch_start);
}

// The leader has the longest log, and reports it.
void unreachable_leader_is_replaced(ClusterStage& s) {
  const int old = s.leader();
  for (const int id : s.followers()) s.cut(old, id);
  s.await(
      "another broker leads", [&] { return s.leader() >= 0 && s.leader() != old; }, 15s);
  s.expect("the election is clean, and nobody is fenced",
           s.partition().recovery_state == LeaderRecoveryState::kRecovered && !s.registration(old).fenced);
  s.await_commits();
}

void unreachable_controller_resigns(ClusterStage& s) {
  const Roles r = roles_of(s);
  const int active = s.node(r.holder).process().inside().raft->leader().leader.value;
  for (const int id : {r.leader, r.laggard, r.holder}) {
    s.node(id).ill = true;
    s.cut(id, active);
  }
  s.kill(r.leader);
  s.await_election();
  s.await_commits();
}

void both_holders_are_away(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  s.cut_from_controllers(r.holder);
  s.cut_from_controllers(r.leader);
  s.expect_no_leader_for(4s);
  const int returns = s.toss() ? r.leader : r.holder;
  s.heal(r.leader, r.laggard);
  s.heal_to_controllers(returns);
  expect_clean_winner(s, returns);
  s.await_commits();
}

// The holder has lost committed records and is running again, but only the dead leader has them.
void expect_wait_for_old_leader(ClusterStage& s, const Roles& r) {
  s.await("the holder is an unclean member",
          [&] { return s.is_unclean(r.holder) && !s.registration(r.holder).fenced; });
  s.expect("the holder has lost committed records, or has no log",
           s.replica(r.holder).outdated || s.log_end(r.holder) < s.committed_end());
  s.expect_no_leader_for(3s);
  s.heal(r.leader, r.laggard);
  s.heal(r.leader, r.holder);
  s.start(r.leader);
  expect_unclean_winner(s, r.leader);
  s.await_commits();
}

void holder_loses_power(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  s.cut(r.leader, r.holder);
  s.lose_unsynced(r.holder);
  s.start(r.holder);
  s.await("the holder registers again", [&] { return s.is_unclean(r.holder); });
  s.kill(r.leader);
  expect_wait_for_old_leader(s, r);
}

void log_removed_after_clean_stop(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  s.stop_cleanly(r.holder);
  s.kill(r.leader);
  s.expect_no_leader_for(100ms);
  s.expect("the stopped holder is a clean member", s.partition().is_clean_member(BrokerId(r.holder)));
  s.remove_log(r.holder);
  s.start(r.holder);
  expect_wait_for_old_leader(s, r);
}

// The laggard's report arrives while the controller still counts the holder's, or after the holder has registered again.
void holder_restarts_after_its_report(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  s.kill(r.leader);
  s.cut_from_controllers(r.laggard);
  s.expect_no_leader_for(1s);
  s.lose_unsynced(r.holder);
  s.start(r.holder);
  if (s.toss()) s.await("the holder registers again", [&] { return s.is_unclean(r.holder); });
  s.heal_to_controllers(r.laggard);
  expect_wait_for_old_leader(s, r);
}

void all_brokers_are_killed(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  s.kill(r.leader);
  s.kill(r.laggard);
  s.lose_unsynced(r.holder);
  s.start(r.laggard);
  s.start(r.holder);
  s.await("the laggard registers again", [&] { return s.is_unclean(r.laggard); });
  expect_wait_for_old_leader(s, r);
}

// Only the processes die, and the old leader stays away.
void k_crashed_brokers_return(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  for (const int id : {r.leader, r.laggard, r.holder}) s.crash_process(id);
  s.start(r.laggard);
  s.expect_no_leader_for(3s);
  s.start(r.holder);
  expect_clean_winner(s, r.holder);
  s.await_commits();
}

void log_removed_after_process_crash(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  s.crash_process(r.holder);
  s.kill(r.leader);
  s.remove_log(r.holder);
  s.start(r.holder);
  expect_wait_for_old_leader(s, r);
}

// Five replicas, k=3. Two have a tail of the old epoch, and no new record follows it.
void old_records_commit_without_new_ones(ClusterStage& s) {
  const int first = s.leader();
  const std::vector<int> f = s.followers();
  const int second = f[3];
  for (const int id : {f[0], f[1], f[2]}) s.cut(first, id), s.cut(second, id);
  s.run_for(1s);
  s.pause_producers();
  s.run_for(1s);
  const int64_t committed = s.committed_end();
  s.kill(first);
  s.kill(f[0]);
  expect_clean_winner(s, second);
  const int64_t tail_end = s.log_end(second);
  s.expect("the winner has uncommitted records", tail_end > committed);
  s.heal(second, f[1]);
  s.await("a second live replica has them", [&] { return s.log_end(f[1]) >= tail_end; });
  s.expect_for(1s, "they stay uncommitted", [&] { return s.committed_end() == committed; });
  s.heal(second, f[2]);
  s.await("they are committed with the third", [&] { return s.committed_end() >= tail_end; });
}

void leader_dies_during_shrink(ClusterStage& s, bool committed) {
  const Roles r = roles_of(s);
  const Instant arrival = s.now() + 8s;
  if (!committed) s.delay_requests(r.leader, protocol::AlterPartitionRequest::kApiKey, arrival);
  s.cut(r.leader, r.laggard);
  s.await("the leader proposes to shrink", [&] { return s.proposes(r.leader); });
  if (committed)
    s.await("the ISR shrinks", [&] { return !s.in_isr(r.laggard); });
  else
    s.run_for(100ms);
  s.expect("the leader has no response yet", s.proposes(r.leader));
  s.kill(r.leader);
  expect_clean_winner(s, r.holder);
  s.await_commits();
  if (!committed)
    s.expect_for(arrival + 500ms - s.now(), "the late proposal is refused",
                 [&] { return s.in_isr(r.laggard); });
}

// The new leader proposes a set without the laggard. While that is in flight, the laggard is the only one to fetch.
void proposal_in_flight_binds(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  s.cut(r.holder, r.laggard);
  s.cut_from_controllers(r.leader);
  expect_clean_winner(s, r.holder);
  const Instant arrival = s.now() + 8s;
  s.delay_requests(r.holder, protocol::AlterPartitionRequest::kApiKey, arrival);
  s.heal_to_controllers(r.leader);
  s.await("the new leader proposes", [&] { return s.proposes(r.holder); });
  s.cut(r.holder, r.leader);
  s.heal(r.holder, r.laggard);
  s.await("the laggard overtakes the old leader",
          [&] { return s.log_end(r.laggard) > s.log_end(r.leader) + 10; });
  s.expect("the proposal is still in flight", s.now() < arrival);
  s.await("the proposal is accepted", [&] { return s.in_isr(r.leader); });
  s.expect("only records of both sets are committed", s.committed_end() <= s.log_end(r.leader));
}

// The dead leader is a member with records that its successor lacks, until the successor's proposal is accepted.
void dead_member_stops_commits(ClusterStage& s) {
  const Roles r = roles_of(s);
  s.cut(r.leader, r.laggard);
  s.cut(r.leader, r.holder);
  s.run_for(500ms);
  s.kill(r.leader);
  const Instant arrival = s.now() + 7s;
  for (const int id : {r.laggard, r.holder})
    s.delay_requests(id, protocol::AlterPartitionRequest::kApiKey, arrival);
  s.await_election();
  const int64_t epoch_start = s.log_end(s.leader());
  s.expect("the dead leader has a longer log", s.log_end(r.leader) > epoch_start);
  s.expect_for(arrival - s.now(), "no new record is committed",
               [&] { return s.committed_end() <= epoch_start; });
  s.expect("k replicas have new records", std::min(s.log_end(r.laggard), s.log_end(r.holder)) > epoch_start);
  s.await_commits();
}

void proposal_outlives_its_broker(ClusterStage& s) {
  const Roles r = roles_of(s);
  s.kill(r.laggard);
  s.await("the slack falls to 0", [&] { return s.partition().slack == 0; });
  s.await_commits();
  s.kill(r.holder);
  s.await("the leader is alone", [&] { return s.partition().isr.size() == 1; });
  const Instant arrival = s.now() + 8s;
  s.delay_requests(r.leader, protocol::AlterPartitionRequest::kApiKey, arrival);
  s.start(r.laggard);
  s.await("the leader proposes the follower", [&] { return s.proposes(r.leader); });
  const BrokerEpoch proposed = s.registration(r.laggard).epoch;
  s.cut(r.leader, r.laggard);
  s.lose_unsynced(r.laggard);
  s.start(r.laggard);
  s.await("the follower is unfenced in a new broker epoch",
          [&] { return s.registration(r.laggard).epoch != proposed && !s.registration(r.laggard).fenced; });
  s.expect("the proposal is still in flight", s.now() < arrival);
  s.expect_for(arrival + 1s - s.now(), "the proposal is refused", [&] { return !s.in_isr(r.laggard); });
}

enum class ElectionStep : uint8_t {
  kLeaderDied,
  kFenced,
  kOneReported,
  kElected,
  kProposed,
  kMembersReplaced
};

void controller_fails_at(ClusterStage& s, ElectionStep step) {
  const Roles r = stall_a_follower(s);
  const int64_t changes = s.times_met("the active controller changed");
  const auto reach = [&](ElectionStep reached) {
    if (reached == step) s.kill_active_controller();
  };
  s.kill(r.leader);
  reach(ElectionStep::kLeaderDied);
  s.await("the partition is fenced", [&] { return s.partition().awaits_log_ends(); });
  reach(ElectionStep::kFenced);
  if (step == ElectionStep::kOneReported) {
    s.cut_from_controllers(r.holder);
    s.expect_no_leader_for(500ms);
    reach(ElectionStep::kOneReported);
    s.heal_to_controllers(r.holder);
  }
  expect_clean_winner(s, r.holder);
  reach(ElectionStep::kElected);
  s.await("the new leader proposes", [&] { return s.proposes(r.holder); });
  reach(ElectionStep::kProposed);
  s.await("the members are replaced", [&] { return !s.partition().is_member(BrokerId(r.leader)); });
  reach(ElectionStep::kMembersReplaced);
  s.await_commits();
  s.await("another controller is active",
          [&] { return s.times_met("the active controller changed") > changes; });
}

// The holder sends heartbeats, but gets no metadata and so doesn't learn of the fence.
void holder_has_old_metadata(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  s.delay_requests(r.holder, protocol::FetchRequest::kApiKey, s.now() + 7s);
  s.run_for(1s);
  s.kill(r.leader);
  s.expect_no_leader_for(3s);
  s.expect("the holder is unfenced", !s.registration(r.holder).fenced);
  expect_clean_winner(s, r.holder);
  s.await_commits();
}

void heartbeats_are_lost(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  s.kill(r.leader);
  s.await("the partition is fenced", [&] { return s.partition().awaits_log_ends(); });
  int dropped = 0;
  for (int round = 0; round < 10 && !s.partition().has_leader(); ++round) {
    for (const int broker : {r.holder, r.laggard})
      for (const ClusterWorld::Node& each : s.cluster().nodes())
        if (each.is_controller)
          dropped += s.cluster().world().network().drop_connections(s.node(broker).machine->host(),
                                                                    each.machine->host());
    s.run_for(s.toss() ? 1ms : 100ms);
  }
  s.expect("connections were dropped", dropped > 0);
  s.await("the holder leads", [&] { return s.leader() == r.holder; });
  s.await_commits();
}

void repeated_failover(ClusterStage& s) {
  for (int round = 0; round < 5; ++round) {
    const int leader = s.leader();
    s.kill(leader);
    s.await_election();
    s.start(leader);
    s.await_commits();
    s.await_full_isr(1);
  }
  s.expect("five clean elections", s.times_met("an election from log ends") == 5);
}

void crashed_leader_is_replaced_at_once(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  const Instant killed = s.now();
  s.kill(r.leader);
  expect_clean_winner(s, r.holder);
  s.expect("the election takes less than a second", s.now() - killed < 1s);
  s.await_commits();
}

// The longest log is empty, so it has no last epoch. The laggard's ends before the winner's starts.
void log_emptied_by_retention(ClusterStage& s) {
  const Roles r = stall_a_follower(s);
  s.pause_producers();
  s.run_for(1s);
  s.expect_done("setting retention.ms", s.admin().set_config("retention.ms", "1"));
  s.await("the holder's log is empty", [&] { return s.replica(r.holder).log_start == s.log_end(r.holder); });
  s.expect_done("setting retention.ms", s.admin().set_config("retention.ms", "-1"));
  s.kill(r.leader);
  expect_clean_winner(s, r.holder);
  const int64_t start = s.replica(r.holder).log_start;
  s.expect("the laggard ends before the winner starts", s.log_end(r.laggard) < start);
  s.resume_producers();
  s.await_commits();
  s.expect("the laggard starts again there", s.replica(r.laggard).log_start == start);
}

// The laggard reports first, by less than a session timeout.
void unclean_enabled_with_one_failure(ClusterStage& s) {
  s.expect_done("enabling unclean elections", s.admin().set_config("unclean.leader.election.enable", "true"));
  const Roles r = stall_a_follower(s);
  s.kill(r.leader);
  s.await("the partition is fenced", [&] { return s.partition().awaits_log_ends(); });
  s.cut_from_controllers(r.holder);
  s.expect_no_leader_for(700ms);
  s.heal_to_controllers(r.holder);
  expect_clean_winner(s, r.holder);
  s.await_commits();
}

void unclean_enabled_without_clean_members(ClusterStage& s) {
  s.expect_done("enabling unclean elections", s.admin().set_config("unclean.leader.election.enable", "true"));
  const Roles r = stall_a_follower(s);
  for (const int id : {r.leader, r.laggard, r.holder}) s.kill(id);
  s.start(r.laggard);
  s.start(r.holder);
  expect_unclean_winner(s, r.holder);
  s.await_commits();
}

}  // namespace

std::vector<Scenario> failover_scenarios() {
  const std::map<std::string, std::string> short_lag{{"replica.lag.time.max.ms", "1500"}};
  const auto controller_fails = [](ElectionStep step) {
    return [step](ClusterStage& s) { controller_fails_at(s, step); };
  };
  return {
      {.name = "LongestLogWins", .script = longest_log_wins},
      {.name = "LongestLogWinsWith2Of4", .script = longest_log_wins, .replicas = 4},
      {.name = "LongestLogWinsWith3Of4", .script = longest_log_wins, .replicas = 4, .k = 3},
      {.name = "LongestLogWinsWith2Of5", .script = longest_log_wins, .replicas = 5},
      {.name = "LongestLogWinsWith3Of5", .script = longest_log_wins, .replicas = 5, .k = 3},
      {.name = "OldTailReturns", .script = old_tail_returns},
      {.name = "DeposedLeaderGoesOn", .script = deposed_leader_goes_on},
      {.name = "BothHoldersAreAway", .script = both_holders_are_away},
      {.name = "HolderLosesPower", .script = holder_loses_power},
      {.name = "LogRemovedAfterCleanStop", .script = log_removed_after_clean_stop},
      {.name = "HolderRestartsAfterItsReport", .script = holder_restarts_after_its_report},
      {.name = "AllBrokersAreKilled", .script = all_brokers_are_killed},
      {.name = "KCrashedBrokersReturn", .script = k_crashed_brokers_return},
      {.name = "LogRemovedAfterProcessCrash", .script = log_removed_after_process_crash},
      {.name = "OldRecordsCommitWithoutNewOnes",
       .script = old_records_commit_without_new_ones,
       .replicas = 5,
       .k = 3},
      {.name = "LeaderDiesBeforeShrinkCommits",
       .script = [](ClusterStage& s) { leader_dies_during_shrink(s, false); },
       .node_configs = short_lag},
      {.name = "LeaderDiesAfterShrinkCommits",
       .script = [](ClusterStage& s) { leader_dies_during_shrink(s, true); },
       .node_configs = short_lag},
      {.name = "ProposalInFlightBinds", .script = proposal_in_flight_binds},
      {.name = "DeadMemberStopsCommits", .script = dead_member_stops_commits},
      {.name = "ProposalOutlivesItsBroker", .script = proposal_outlives_its_broker},
      {.name = "ControllerFailsWithTheLeader", .script = controller_fails(ElectionStep::kLeaderDied)},
      {.name = "ControllerFailsAfterTheFence", .script = controller_fails(ElectionStep::kFenced)},
      {.name = "ControllerFailsAfterOneReport", .script = controller_fails(ElectionStep::kOneReported)},
      {.name = "ControllerFailsAfterTheElection", .script = controller_fails(ElectionStep::kElected)},
      {.name = "ControllerFailsDuringTheProposal", .script = controller_fails(ElectionStep::kProposed)},
      {.name = "ControllerFailsAfterTheProposal", .script = controller_fails(ElectionStep::kMembersReplaced)},
      {.name = "HolderHasOldMetadata", .script = holder_has_old_metadata},
      {.name = "HeartbeatsAreLost", .script = heartbeats_are_lost},
      {.name = "RepeatedFailover", .script = repeated_failover},
      {.name = "LogEmptiedByRetention",
       .script = log_emptied_by_retention,
       .node_configs = {{"log.initial.task.delay.ms", "100"}, {"log.retention.check.interval.ms", "500"}}},
      {.name = "UncleanEnabledWithOneFailure", .script = unclean_enabled_with_one_failure},
      {.name = "UncleanEnabledWithoutCleanMembers", .script = unclean_enabled_without_clean_members},
      {.name = "CrashedLeaderIsReplacedAtOnce",
       .script = crashed_leader_is_replaced_at_once,
       .node_configs = {{"broker.crash.detection.enable", "true"}, {"broker.session.timeout.ms", "9000"}}},
      {.name = "UnreachableControllerResigns",
       .script = unreachable_controller_resigns,
       .node_configs = {{"broker.degradation.detection.enable", "true"}}},
      {.name = "UnreachableLeaderIsReplaced",
       .script = unreachable_leader_is_replaced,
       .node_configs = {{"broker.degradation.detection.enable", "true"}}},
  };
}

}  // namespace moldau::sim
