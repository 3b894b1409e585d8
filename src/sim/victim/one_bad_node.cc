#include "sim/victim/one_bad_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/endian.h"
#include "protocol/messages/elect_leaders.h"
#include "sim/clients/blocking_call.h"
#include "sim/clients/partition_tail.h"
#include "sim/history/lost_records.h"
#include "sim/invariants/allowances.h"
#include "sim/victim/victim_faults.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;
using Node = ClusterWorld::Node;

constexpr const char* kTwoOthersDown = "victim: two other brokers are down after its directory was absent";

// Runs the world, and starts the nodes that are down every 200 ms.
bool run_with_restarts(ClusterWorld& cluster, Duration limit, const std::function<bool()>& holds) {
  for (const Instant end = cluster.world().now() + limit;
       cluster.world().now() < end && cluster.report().clean();) {
    cluster.revive();
    if (cluster.until(holds, 200ms)) return true;
  }
  return false;
}

void pass_time(ClusterWorld& cluster, int64_t max_ms) {
  run_with_restarts(cluster, from_ms(cluster.world().faults().between(200, max_ms)), [] { return false; });
}

void elect_preferred_leaders(ClusterWorld& cluster) {
  const std::vector<io::Endpoint> brokers = cluster.brokers();
  protocol::ElectLeadersRequest request;
  request.timeout_ms = 500;
  request.topic_partitions.reset();  // all
  blocking_call(cluster.client(), brokers[cluster.world().faults().below(brokers.size())], request, 2,
                [&](const auto& done) { return cluster.until(done, 1s); });
}

// Leaderships, also that of the quorum, move to the nodes that keep running.
void make_victim_lead(ClusterWorld& cluster) {
  Prng& dice = cluster.world().faults();
  const Node& victim = *cluster.by_id(cluster.plan().victim);
  const auto is_settled = [&] { return cluster.is_settled(); };
  if (dice.chance(70)) run_with_restarts(cluster, 3s, is_settled);
  if (dice.chance(50)) elect_preferred_leaders(cluster);
  for (Node& node : cluster.nodes()) {
    if (&node == &victim || (!victim.is_broker && !node.is_controller) || dice.chance(20)) continue;
    for (Node& each : cluster.nodes()) cluster.ill(each, 5s);
    const auto is_also_down = [&](const Node& other) {
      return &other != &node && &other != &victim && other.is_broker &&
             !cluster.invariants().image()->is_active(BrokerId(other.id));
    };
    if (cluster.rare().counts().contains("victim: a directory is absent") &&
        std::ranges::any_of(cluster.nodes(), is_also_down))
      cluster.rare().met(kTwoOthersDown);
    cluster.stop_cleanly(node);
    if (dice.chance(70)) run_with_restarts(cluster, 2s, is_settled);
  }
  for (const auto& [id, ledger] : cluster.invariants().partitions())
    if (ledger.registration() && ledger.registration()->leader.value == victim.id)
      cluster.rare().met("victim: it leads a partition");
  if (const RaftDriver* raft = victim.running() ? victim.process().inside().raft : nullptr;
      raft && raft->quorum().role() == Quorum::Role::kLeader)
    cluster.rare().met("victim: it is the active controller");
}

void expect_writes(ClusterWorld& cluster, const RecordWorkload& records) {
  for (const auto& producer : records.producers()) {
    const int64_t before = producer->acknowledged();
    if (!run_with_restarts(cluster, 40s, [&] { return producer->acknowledged() > before; }) &&
        cluster.report().clean())
      cluster.report().violate("one bad node",
                               fmt::format("{}-{} takes no writes", producer->options().target.topic,
                                           producer->options().target.partition));
  }
}

void expect_acknowledged_records(ClusterWorld& cluster, const ClientWorld& clients,
                                 const PartitionTarget& target) {
  const ClientHistory history = clients.history;  // the producers go on
  const std::string name = fmt::format("{}-{}", target.topic, target.partition);
  const int64_t from = clients.deleted_below[name];
  std::map<int64_t, int64_t> values;
  std::optional<PartitionTail> reader;
  cluster.client().post([&] {
    reader.emplace(
        clients, Destination{Destination::Kind::kPartition, target.topic, target.partition}, false,
        [&](const RecordView& record) {
          values[record.offset.value] = load_be<int64_t>(record.value->data());
        },
        from);
  });
  cluster.world().run_for(100ms);
  // A quota makes the reader slow, so it has a minute for each step.
  Instant deadline{};
  std::string awaited;
  for (std::string lost; !(lost = first_lost_record(history, target.number, from, values)).empty();) {
    if (std::exchange(awaited, lost) != lost) deadline = cluster.world().now() + 60s;
    if (cluster.world().now() > deadline)
      return cluster.report().violate("one bad node", fmt::format("{}: {}", name, lost));
    if (!cluster.report().clean()) return;
    pass_time(cluster, 200);
  }
}

}  // namespace

void run_victim_faults(ClusterWorld& cluster) {
  Prng& dice = cluster.world().faults();
  const std::vector<VictimFault>& kinds = cluster.plan().victim_faults;
  VictimFaults faults(cluster);
  for (int64_t round = dice.between(1, 2); round > 0 && cluster.report().clean(); --round) {
    if (dice.chance(30)) make_victim_lead(cluster);
    pass_time(cluster, 1500);
    if (dice.chance(30)) faults.strike(VictimFault::kRestart);
    if (dice.chance(60)) faults.take_copy();
    pass_time(cluster, 2500);
    for (int64_t strikes = dice.between(1, 2); strikes > 0; --strikes)
      faults.strike(kinds[dice.below(kinds.size())]);
    pass_time(cluster, 1500);
    make_victim_lead(cluster);
    pass_time(cluster, 3000);
    if (round > 1 && dice.chance(50)) faults.end_faults();
  }
  faults.end_faults();
}

void repair_victim(ClusterWorld& cluster) {
  Node& victim = *cluster.by_id(cluster.plan().victim);
  const auto serves = [&] { return victim.running() && victim.process().is_running(); };
  if (run_with_restarts(cluster, 8s, [&] { return cluster.is_settled(); })) return;
  cluster.note("victim: it is restarted", "it is not in sync");
  cluster.stop_cleanly(victim);
  if (run_with_restarts(cluster, 20s, serves)) return;
  cluster.note("victim: it is wiped", "it does not come up");
  cluster.wipe(victim);
}

void check_one_bad_node(ClusterWorld& cluster, ClientWorld& clients, const RecordWorkload& records) {
  make_victim_lead(cluster);
  expect_writes(cluster, records);
  for (const auto& consumer : records.consumers())
    if (cluster.report().clean()) expect_acknowledged_records(cluster, clients, consumer->options().target);
  if (cluster.report().clean()) cluster.rare().met("victim: all acknowledged records were read");
}

bool has_met_forgetful_voter(ClusterWorld& cluster) {
  if (cluster.report().clean() || !cluster.rare().counts().contains(kVoterMayForget)) return false;
  // An earlier copy is harmless while the other voters can be reached.
  const auto& counts = cluster.rare().counts();
  if (!counts.contains("victim: a second process") &&
      !counts.contains("path: a restarted voter stops waiting"))
    return false;
  const auto& [invariant, text] = cluster.report().violations().front();
  if (invariant != "I9" && !text.contains("leads the quorum") &&
      !text.contains("refusing to follow controller"))
    return false;
  allow(cluster.rare(), Allowance::kForgetfulVoter);
  return true;
}

bool has_met_hidden_log(ClusterWorld& cluster) {
  if (cluster.report().clean() || !cluster.rare().counts().contains(kTwoOthersDown)) return false;
  const auto& [invariant, text] = cluster.report().violations().front();
  if (invariant != "liveness" || !text.contains("(leader -1, ISR []")) return false;
  const BrokerId victim(cluster.plan().victim);
  for (const auto& [id, ledger] : cluster.invariants().partitions()) {
    const PartitionRegistration* p = cluster.invariants().image()->partition(id);
    if (p && p->isr.empty() && !p->is_member(victim) && p->last_leader != victim) return false;
  }
  allow(cluster.rare(), Allowance::kHiddenLog);
  return true;
}

}  // namespace moldau::sim
