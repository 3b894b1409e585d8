// Scenarios that leave one safeguard on its own. In random runs, another one nearly always acts first.
#include <algorithm>

#include "protocol/messages/assign_replicas_to_dirs.h"
#include "protocol/messages/controller_registration.h"
#include "protocol/messages/end_txn.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "raft/driver/raft_driver.h"
#include "sim/clients/blocking_call.h"
#include "sim/invariants/coverage.h"
#include "sim/invariants/seed_hooks.h"
#include "sim/whole/cluster_faults.h"
#include "sim/whole/cluster_stage.h"
#include "sim/whole/scenarios.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

int active_controller_of(ClusterStage& s) {
  return s.node(s.leader()).process().inside().raft->leader().leader.value;
}

void isolated_controller_resigns(ClusterStage& s) {
  const int active = active_controller_of(s);
  for (ClusterWorld::Node& each : s.cluster().nodes()) {
    each.ill = true;
    if (each.id != active) s.cut(each.id, active);
  }
  s.await("the isolated controller resigns",
          [&] { return s.node(active).process().inside().raft->quorum().role() != Quorum::Role::kLeader; });
  s.await_commits();
}

// Returns when the report of the new disk will arrive.
Instant replace_disk_unreported(ClusterStage& s, int broker) {
  s.kill(broker);
  s.await("the slack falls to 0", [&] { return s.partition().slack == 0; });
  const Instant arrival = s.now() + 15s;
  s.delay_requests(broker, protocol::AssignReplicasToDirsRequest::kApiKey, arrival);
  s.cluster().wipe(s.node(broker));
  s.start(broker);
  const int64_t committed = s.committed_end();
  s.await("the new disk has a copy", [&] { return s.log_end(broker) > committed; });
  s.expect("it is not in the ISR", !s.in_isr(broker));
  return arrival;
}

void unreported_disk_keeps_nobody_out(ClusterStage& s) {
  const Roles r = roles_of(s);
  const Instant arrival = replace_disk_unreported(s, r.laggard);
  s.kill(r.holder);
  s.await("the leader is alone", [&] { return s.partition().isr.size() == 1; });
  s.start(r.holder);
  s.await(
      "the other follower joins before the report", [&] { return s.in_isr(r.holder); }, arrival - s.now());
  s.await_full_isr(1);
}

void disk_is_reported_without_a_leader(ClusterStage& s) {
  const Roles r = roles_of(s);
  const Instant arrival = replace_disk_unreported(s, r.laggard);
  for (const int id : {r.leader, r.holder}) s.cut_from_controllers(id);
  s.await("the partition has no leader", [&] { return !s.partition().has_leader(); });
  s.expect_for(arrival + 12s - s.now(), "it gets none", [&] { return !s.partition().has_leader(); });
  for (const int id : {r.leader, r.holder}) s.heal_to_controllers(id);
  s.await_full_isr(1);
}

void without_quorum_acks(ClusterPlan& plan) {
  plan.quorum_acks = false;
  plan.min_isr = 2;
}

void with_elections_in_passes(ClusterPlan& plan) {
  without_quorum_acks(plan);
  plan.eligible_leaders = false;
  plan.partitions = 24;
  plan.tiny_limit_percent = 100;
}

void register_older_controller(ClusterStage& s) {
  protocol::ControllerRegistrationRequest request;
  request.controller_id = 99;
  request.listeners.push_back({"CONTROLLER", "older", 9093, 0});
  request.features.push_back({"metadata.version", 1, INT16_MAX});
  const auto reply =
      blocking_call(s.cluster().client(), {s.node(active_controller_of(s)).machine->name(), 9093}, request, 0,
                    [&](const auto& done) { return s.cluster().until(done, 5s); });
  s.expect("the older controller registers", reply && reply->message.error_code == 0);
}

// In a mixed cluster, the first pass makes the broker a leader, and the last one unfences it.
void leader_is_elected_while_fenced(ClusterStage& s) {
  register_older_controller(s);
  const Roles r = roles_of(s);
  for (const int id : {r.laggard, r.holder}) s.kill(id);
  s.await("the followers are fenced",
          [&] { return s.registration(r.laggard).fenced && s.registration(r.holder).fenced; });
  s.cut_from_controllers(r.leader);
  s.await("the leader is fenced", [&] { return s.registration(r.leader).fenced; });
  for (const int id : {r.laggard, r.holder}) s.start(id);
  s.await("the followers are back",
          [&] { return !s.registration(r.laggard).fenced && !s.registration(r.holder).fenced; });
  s.heal_to_controllers(r.leader);
  s.await_full_isr(0);
}

void delay_requests_to_brokers(ClusterStage& s, protocol::ApiKey key, Duration how_long) {
  for (ClusterWorld::Node& each : s.cluster().nodes()) each.ill = true;
  s.cluster().world().network().stall(
      s.now() + how_long, [key](int, const io::Endpoint& to, std::string_view written) {
        return is_request(key, written) && !is_controller_request(key, to, written);
      });
}

constexpr int kBrokerWithOldCopy = 4;

void with_one_bad_broker(ClusterPlan& plan) {
  without_quorum_acks(plan);
  plan.victim = kBrokerWithOldCopy;
}

// The copy has the file of the last clean stop, so only the followers know what it lacks.
void old_copy_leads(ClusterStage& s) {
  const std::string marker = "/data/.kafka_cleanshutdown";
  SimFileSystem& disk = s.node(kBrokerWithOldCopy).machine->disk();
  s.stop_cleanly(kBrokerWithOldCopy);
  const auto copy = disk.clone(0);
  s.start(kBrokerWithOldCopy);
  s.await_full_isr(0);
  s.await_commits();
  s.pause_producers();
  s.run_for(1s);
  for (const int id : {6, 5, kBrokerWithOldCopy}) s.stop_cleanly(id);
  if (const PagedBytes* last = disk.content(marker)) copy->overwrite(marker, *last);
  disk.mount("/data", *copy);
  // With both followers down, nobody can know that its log end is stale.
  delay_requests_to_brokers(s, protocol::ListOffsetsRequest::kApiKey, 15s);
  s.start(kBrokerWithOldCopy);
  s.await("the old copy leads", [&] { return s.leader() == kBrokerWithOldCopy; });
  s.resume_producers();
  s.await("acks=1 makes its log the longest",
          [&] { return s.log_end(kBrokerWithOldCopy) > s.committed_end(); });
  for (const int id : {5, 6}) s.start(id);
  s.await_full_isr(0);
  s.expect(kPathOfOldCopyLeads,
           s.cluster().rare().counts().contains(SeedHooks::counter_of(kPathOfOldCopyLeads)));
  s.expect("a follower has taken over", s.leader() != kBrokerWithOldCopy);
  s.await_commits();
}

int64_t count_markers(ClusterStage& s) {
  int64_t markers = 0;
  for (const auto& [id, ledger] : s.cluster().invariants().partitions())
    for (const auto& [broker, replica] : ledger.replicas())
      markers += std::ranges::count_if(replica.shadow.batches(), &ShadowBatch::control);
  return markers;
}

// EndTxn arrives once no fetch is waiting any longer, so the coordinator cannot commit its decision.
void markers_wait_for_the_decision(ClusterStage& s) {
  s.await("transactions end", [&] { return count_markers(s) > 20; });
  delay_requests_to_brokers(s, protocol::EndTxnRequest::kApiKey, 1500ms);
  s.run_for(700ms);
  delay_requests_to_brokers(s, protocol::FetchRequest::kApiKey, 1500ms);
  s.run_for(700ms);
  const int64_t markers = count_markers(s);
  s.expect_for(700ms, "no marker precedes the commit of its decision",
               [&] { return count_markers(s) == markers; });
  s.await("the markers follow", [&] { return count_markers(s) > markers; });
}

}  // namespace

std::vector<Scenario> safeguard_scenarios() {
  return {
      {.name = "IsolatedControllerResigns", .script = isolated_controller_resigns},
      {.name = "UnreportedDiskKeepsNobodyOut", .script = unreported_disk_keeps_nobody_out},
      {.name = "DiskIsReportedWithoutALeader", .script = disk_is_reported_without_a_leader},
      {.name = "LeaderIsElectedWhileFenced",
       .script = leader_is_elected_while_fenced,
       .k = 3,
       .change_plan = with_elections_in_passes},
      {.name = "OldCopyLeads", .script = old_copy_leads, .k = 3, .change_plan = with_one_bad_broker},
      {.name = "MarkersWaitForTheDecision",
       .script = markers_wait_for_the_decision,
       .change_plan = [](ClusterPlan& plan) { plan.transactions = true; }},
  };
}

}  // namespace moldau::sim
