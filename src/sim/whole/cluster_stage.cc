#include "sim/whole/cluster_stage.h"

#include <fmt/format.h>

#include "base/assert.h"
#include "sim/cluster/cluster_admin.h"
#include "sim/whole/cluster_faults.h"

namespace moldau::sim {

ClusterStage::ClusterStage(ClusterWorld& cluster, const Producers& producers)
    : cluster_(cluster), producers_(producers), operator_(cluster, ClusterAdmin::topic(0)) {
  const std::string topic = ClusterAdmin::topic(0);
  await("the topic has replicas", [&] { return !cluster_.invariants().partitions().empty(); });
  ASSERT(!cluster_.invariants().partitions().empty(), "a topic is created without any fault");
  id_ = {cluster_.invariants().image()->topic(topic)->id, PartitionId(0)};
  await("partition 0 has replicas", [&] { return cluster_.invariants().partitions().contains(id_); });
}

// ---- the state

ClusterWorld::Node& ClusterStage::node(int id) {
  ClusterWorld::Node* found = cluster_.by_id(id);
  ASSERT(found || !cluster_.report().clean(), "a scenario names nodes that exist");
  return found ? *found : cluster_.nodes().back();
}

const PartitionLedger& ClusterStage::ledger() {
  return cluster_.invariants().partitions().at(id_);
}

const PartitionRegistration& ClusterStage::partition() {
  return *cluster_.invariants().image()->partition(id_);
}

const BrokerRegistration& ClusterStage::registration(int broker) {
  return *cluster_.invariants().image()->broker(BrokerId(node(broker).id));
}

std::vector<int> ClusterStage::followers() {
  std::vector<int> ids = partition().replicas.to_vector();
  std::erase(ids, leader());
  return ids;
}

const ReplicaSight& ClusterStage::replica(int broker) {
  static const ReplicaSight kAbsent;
  const auto at = ledger().replicas().find(BrokerId(broker));
  return at == ledger().replicas().end() ? kAbsent : at->second;
}

bool ClusterStage::proposes(int broker) {
  const std::shared_ptr<Partition> held = replica(broker).memory.lock();
  return held && held->leader() && held->leader()->pending();
}

int64_t ClusterStage::times_met(std::string_view rare_event) {
  const auto at = cluster_.rare().counts().find(rare_event);
  return at == cluster_.rare().counts().end() ? 0 : at->second;
}

// ---- expectations

void ClusterStage::expect(std::string_view what, bool holds) {
  if (holds || !cluster_.report().clean()) return;
  std::string state;
  if (const PartitionRegistration* p = cluster_.invariants().image()->partition(id_))
    state = fmt::format("leader {}, replicas [{}], ISR [{}], ELR [{}], last known ELR [{}], slack {}",
                        p->leader.value, fmt::join(p->replicas.raw(), ","), fmt::join(p->isr.raw(), ","),
                        fmt::join(p->elr.raw(), ","), fmt::join(p->last_known_elr.raw(), ","), p->slack);
  std::string text = fmt::format("expected at {} ms: {}; {}",
                                 now().time_since_epoch() / std::chrono::milliseconds(1), what, state);
  run_for(std::chrono::milliseconds(500));  // if this is about to break an invariant, that is reported first
  cluster_.report().violate("scenario", std::move(text));
}

void ClusterStage::expect_done(std::string_view what, ErrorCode error) {
  expect(fmt::format("{} succeeds, not {}", what, error_name(error)), error == ErrorCode::kNone);
}

void ClusterStage::await(std::string_view what, const Condition& holds, Duration limit) {
  expect(what, cluster_.until(holds, limit));
}

void ClusterStage::expect_for(Duration how_long, std::string_view what, const Condition& holds) {
  expect(what, !cluster_.until([&] { return !holds(); }, how_long));
}

void ClusterStage::run_for(Duration how_long) {
  cluster_.until([] { return false; }, how_long);
}

void ClusterStage::await_commits() {
  constexpr int64_t kMoreThanInFlight = 8;
  const int64_t before = acknowledged();
  await("records are acknowledged", [&] { return acknowledged() >= before + kMoreThanInFlight; });
}

void ClusterStage::await_full_isr(int slack) {
  await(fmt::format("all replicas are in the ISR, with slack {}", slack), [&] {
    const PartitionRegistration& p = partition();
    return p.has_leader() && !p.is_reassigning() && p.isr.size() == p.replicas.size() && p.slack == slack &&
           replica(leader()).partition_epoch == p.partition_epoch;
  });
}

void ClusterStage::await_election() {
  await("the partition is fenced", [&] { return partition().awaits_log_ends(); });
  await("a leader is elected", [&] { return partition().has_leader(); });
}

void ClusterStage::expect_no_leader_for(Duration how_long) {
  await("the partition is fenced", [&] { return partition().awaits_log_ends(); });
  expect_for(how_long, "the partition has no leader", [&] { return !partition().has_leader(); });
}

// ---- faults

void ClusterStage::crash_process(int id) {
  if (node(id).running()) cluster_.crash(node(id), Crash::kProcessKill);
}

void ClusterStage::kill(int id) {
  crash_process(id);
  node(id).machine->disk().remount();
}

void ClusterStage::lose_unsynced(int broker) {
  kill(broker);
  node(broker).machine->disk().power_loss(Loss::kEverything);
  cluster_.invariants().lost_power(broker);
}

void ClusterStage::remove_log(int broker) {
  expect("the log is removed", node(broker).machine->disk().remove_all("/data/t0-0").has_value());
  cluster_.invariants().lost_log(broker, id_);
}

void ClusterStage::stop_cleanly(int broker) {
  ClusterWorld::Node& stopping = node(broker);
  if (!cluster_.report().clean()) return;
  stopping.machine->post([&stopping] { stopping.process().stop(); });
  await("the broker stops", [&] { return stopping.process().has_stopped(); });
  kill(broker);
}

void ClusterStage::start(int id) {
  cluster_.start(node(id));
}

void ClusterStage::kill_active_controller() {
  int killed = 0;
  for (ClusterWorld::Node& each : cluster_.nodes()) {
    const RaftDriver* raft = each.running() ? each.process().inside().raft : nullptr;
    if (!raft || raft->quorum().role() != Quorum::Role::kLeader) continue;
    kill(each.id);
    ++killed;
  }
  expect("one controller is active", killed == 1);
}

void ClusterStage::cut(int a, int b) {
  cluster_.world().network().cut_both(node(a).machine->host(), node(b).machine->host());
}

void ClusterStage::heal(int a, int b) {
  cluster_.world().network().heal(node(a).machine->host(), node(b).machine->host());
  cluster_.world().network().heal(node(b).machine->host(), node(a).machine->host());
}

void ClusterStage::cut_from_controllers(int broker) {
  node(broker).ill = true;
  for (const ClusterWorld::Node& each : cluster_.nodes())
    if (each.is_controller) cut(broker, each.id);
}

void ClusterStage::heal_to_controllers(int broker) {
  node(broker).ill = false;
  cluster_.ill(node(broker), std::chrono::milliseconds(1));
  for (const ClusterWorld::Node& each : cluster_.nodes())
    if (each.is_controller) heal(broker, each.id);
}

void ClusterStage::delay_requests(int broker, protocol::ApiKey key, Instant until) {
  cluster_.world().network().stall(until, [host = node(broker).machine->host(), key](
                                              int from, const io::Endpoint& to, std::string_view written) {
    return from == host && is_controller_request(key, to, written);
  });
}

void ClusterStage::pause_producers() {
  for (const auto& producer : producers_) producer->stop_sending();
}

void ClusterStage::resume_producers() {
  for (const auto& producer : producers_) cluster_.client().post([producer] { producer->resume_sending(); });
}

}  // namespace moldau::sim
