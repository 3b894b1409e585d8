#include "sim/power/power_run.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/clients/cluster_producer.h"
#include "sim/cluster/cluster_admin.h"
#include "sim/power/log_churn.h"
#include "sim/power/return_check.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

void use_two_log_dirs(ClusterPlan& plan) {
  plan.node_configs["log.dirs"] = fmt::format("{},{}", kPowerLogDirs[0], kPowerLogDirs[1]);
}

ClusterPlan draw_power_plan(Prng& prng) {
  const DiskPeril peril = prng.chance(30) ? DiskPeril::kAnyLoss : DiskPeril::kFlushed;
  ClusterPlan plan = draw_cluster_plan(prng);
  while (plan.peril != peril || plan.brokers != 3) plan = draw_cluster_plan(prng);
  plan.topic_configs["flush.messages"] = "1";
  plan.topic_configs.erase("unclean.leader.election.enable");
  plan.unclean_elections = false;
  // A synced log that no other one confirms waits that long for an absent replica.
  plan.node_configs.try_emplace("unclean.recovery.timeout.ms", "10000");
  plan.eligible_leaders |= prng.chance(70);
  plan.node_configs["moldau.journal.bytes"] = std::to_string(65536 << prng.below(5));
  if (prng.chance(50)) use_two_log_dirs(plan);
  return plan;
}

ClusterPlan power_sweep_plan(uint64_t variant) {
  ClusterPlan plan{.peril = DiskPeril::kFlushed,
                   .eligible_leaders = true,
                   .quorum_acks = variant % 2 == 1,
                   .partitions = 2,
                   .producers = 1,
                   .tiny_limit_percent = 100};
  plan.topic_configs = {{"min.insync.replicas", "2"}, {"internal.segment.bytes", "3000"}};
  use_two_log_dirs(plan);
  return plan;
}

// An outage before a call that only reads leaves the same disk as one before the next call.
bool changes_data_directory(DiskCall call, const std::string& path) {
  using enum DiskCall;
  return call != kStat && call != kList && call != kRead && call != kLock && call != kOpen &&
         !path.contains("__cluster_metadata");
}

class PowerOutages {
 public:
  explicit PowerOutages(ClusterWorld& cluster) : cluster_(cluster), dice_(cluster.world().faults()) {
    pass(500ms);  // the brokers list the new topics as synced
    for (const auto& [id, ledger] : cluster_.invariants().partitions()) {
      const bool switched = cluster_.plan().peril == DiskPeril::kAnyLoss && id.topic_id == first_topic();
      if (!switched && ledger.committed_end() > 1) synced_.push_back(id);
    }
    for (Node& node : cluster_.nodes())
      node.machine->disk().observe(lifetime_.guard([this, &node](DiskCall call, const std::string& path) {
        if (node.is_broker && changes_data_directory(call, path)) count_call(node);
      }));
    cluster_.client().post(lifetime_.guard([this] { churn_.start(); }));
  }

  void run_random() {
    for (int64_t round = dice_.between(2, 4); round > 0; --round) {
      pass(from_ms(dice_.between(0, 1500)));
      if (dice_.chance(40)) depose_leader();
      if (cluster_.plan().disk_full && dice_.chance(40)) fill_disk();
      if (dice_.chance(15)) kill_node();
      if (cluster_.plan().eligible_leaders && cluster_.plan().min_isr > 1 && dice_.chance(60))
        absent_ = &any_broker();
      fail_power_soon();
      while (dice_.chance(30)) fail_power_soon();  // during recovery
      await_leaders();
      if (absent_) cluster_.start(*std::exchange(absent_, nullptr));
      if (dice_.chance(70)) pass(5s, [this] { return cluster_.is_settled(); });
    }
  }

  void run_sweep(int64_t nth) {
    fail_at_call_ = nth;
    pass(700ms);
    if (outages_ == 0) depose_leader();
    if (outages_ == 0) pass(700ms);
    if (outages_ == 0) fail_power();
    await_leaders();
    cluster_.rare().met(kSweptCalls, calls_);
  }

 private:
  using Node = ClusterWorld::Node;

  const ClusterImage& image() { return *cluster_.invariants().image(); }
  Uuid first_topic() { return image().topic(ClusterAdmin::topic(0))->id; }
  Node& any_broker() {
    return *cluster_.by_id(cluster_.plan().first_broker() + static_cast<int>(dice_.below(3)));
  }

  // The other nodes follow before the next event.
  void count_call(Node& node) {
    if (++calls_ != fail_at_call_) return;
    cluster_.rare().met("power: it fails at a disk call");
    cluster_.crash(node, Crash::kPowerLoss);
    failing_ = true;
  }

  // Runs the world until the condition holds; false if it does not in time.
  bool pass(
      Duration limit, const std::function<bool()>& holds = [] { return false; }) {
    return cluster_.until(
        [&] {
          if (failing_) fail_power();
          cluster_.bury();
          check_clean_elections();
          return holds();
        },
        limit);
  }

  void fail_power() {
    cluster_.rare().met("power: all nodes lose it");
    failing_ = false;
    ++outages_;
    for (Node& node : cluster_.nodes()) cluster_.crash(node, Crash::kPowerLoss);
    cluster_.world().network().heal_all();
    for (Node& node : cluster_.nodes())
      if (&node != absent_) cluster_.start(node);
  }

  void fail_power_soon() {
    fail_at_call_ = calls_ + dice_.between(1, dice_.chance(50) ? 40 : 400);
    if (!pass(4s, [this, before = outages_] { return outages_ > before; })) fail_power();
    fail_at_call_ = 0;
  }

  // Clients still reach it, so it appends records that it must truncate.
  void depose_leader() {
    const auto leader = [this] { return image().partition({first_topic(), PartitionId(0)})->leader.value; };
    const Node* deposed = cluster_.by_id(leader());
    if (!deposed) return;
    for (Node& other : cluster_.nodes()) {
      cluster_.ill(other, 10s);
      if (&other != deposed)
        cluster_.world().network().cut_both(deposed->machine->host(), other.machine->host());
    }
    pass(6s, [&] { return leader() != deposed->id; });
    cluster_.world().network().heal_all();
  }

  // Until the next start.
  void fill_disk() {
    cluster_.rare().met("power: a disk is full");
    Node& node = any_broker();
    cluster_.ill(node, 10s);
    node.machine->disk().set_capacity(node.machine->disk().used_bytes() + dice_.between(0, 2000));
    pass(from_ms(dice_.between(0, 1500)));
  }

  // Its successor inherits unsynced writes.
  void kill_node() {
    Node& node = any_broker();
    cluster_.crash(node, Crash::kProcessKill);
    cluster_.start(node);
    pass(from_ms(dice_.between(0, 1000)));
  }

  void check_clean_elections() {
    for (const TopicPartition& id : synced_)
      if (const auto* p = image().partition(id); p && p->recovery_state == LeaderRecoveryState::kRecovering)
        cluster_.report().violate("clean election", cluster_.invariants().partitions().at(id).name() +
                                                        " is synced, and needs an unclean election");
  }

  // A change of the replicas or of k can leave the absent broker as the only one known to be complete.
  bool has_leader_if_possible(const TopicPartition& id) {
    const PartitionRegistration* p = image().partition(id);
    if (!p) return true;
    if (p->has_leader()) return cluster_.by_id(p->leader.value) != absent_;
    const bool is_changed = cluster_.plan().administration || cluster_.plan().compaction;
    return absent_ && is_changed && p->isr.size() + p->elr.size() == 1 &&
           p->is_clean_member(BrokerId(absent_->id));
  }

  void await_leaders() {
    const bool elected = pass(30s, [this] {
      const auto is_back = [this](const Node& node) {
        return &node == absent_ || (node.running() && node.process().is_running());
      };
      return std::ranges::all_of(cluster_.nodes(), is_back) &&
             std::ranges::all_of(synced_,
                                 [this](const TopicPartition& id) { return has_leader_if_possible(id); });
    });
    if (elected && absent_ && !synced_.empty()) cluster_.rare().met("power: leaders without one broker");
    if (!elected && cluster_.report().clean())
      cluster_.report().violate("clean election", "a synced partition has no leader 30 s after the outage");
  }

  ClusterWorld& cluster_;
  Prng& dice_;
  ReturnCheck returns_{cluster_};
  LogChurn churn_{cluster_};
  std::vector<TopicPartition> synced_;  // throughout the run
  Node* absent_ = nullptr;              // stays down after an outage
  int64_t calls_ = 0, fail_at_call_ = 0, outages_ = 0;
  bool failing_ = false;
  io::Lifetime lifetime_;
};

}  // namespace

ClusterRunResult run_power(const ClusterRunOptions& options) {
  Prng prng(options.seed, "plan");
  return run_script(options, draw_power_plan(prng),
                    [](ClusterWorld& cluster, const auto&) { PowerOutages(cluster).run_random(); });
}

ClusterRunResult run_power_sweep(const ClusterRunOptions& options) {
  const uint64_t variant = options.seed / kSweepStride;
  return run_script({variant, options.print_log, options.print_trace}, power_sweep_plan(variant),
                    [&](ClusterWorld& cluster, const auto&) {
                      PowerOutages(cluster).run_sweep(static_cast<int64_t>(options.seed % kSweepStride));
                    });
}

}  // namespace moldau::sim
