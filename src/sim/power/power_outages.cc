#include "sim/power/power_outages.h"

#include <fmt/format.h>

#include <algorithm>

#include "io/lifetime.h"
#include "sim/cluster/cluster_admin.h"
#include "sim/invariants/allowances.h"
#include "sim/power/log_churn.h"
#include "sim/power/return_check.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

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
      if (!switched && ledger.committed_end() > 1 && image().partition(id) &&
          !ledger.name().starts_with(kChurnedTopic))
        synced_[id] = layout_of(id);
    }
    for (Node& node : cluster_.nodes())
      node.machine->disk().observe(lifetime_.guard([this, &node](DiskCall call, const std::string& path) {
        if (node.is_broker && changes_data_directory(call, path)) count_call(node);
      }));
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

  int64_t run_sweep(int64_t nth) {
    fail_at_call_ = nth;
    pass(700ms);
    if (outages_ == 0) depose_leader();
    if (outages_ == 0) pass(700ms);
    if (outages_ == 0) fail_power();
    await_leaders();
    return calls_;
  }

 private:
  using Node = ClusterWorld::Node;

  struct Layout {
    ReplicaList replicas;
    std::string k;
    bool operator==(const Layout&) const = default;
  };

  Layout layout_of(const TopicPartition& id) {
    const std::string* k =
        image().config(ConfigType::kTopic, image().topic(id.topic_id)->name, "quorum.required.acks");
    return {image().partition(id)->replicas, k ? *k : ""};
  }

  const ClusterImage& image() { return *cluster_.invariants().image(); }
  Uuid first_topic() { return image().topic(ClusterAdmin::topic(0))->id; }
  Node& any_broker() {
    return *cluster_.by_id(cluster_.plan().first_broker() +
                           static_cast<int>(dice_.between(0, cluster_.plan().brokers - 1)));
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
    cluster_.rare().met("fault: a disk is full");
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
    if (cluster_.has_damage && !synced_.empty()) {
      allow(cluster_.rare(), Allowance::kDamageBeforeOutage);
      synced_.clear();
    }
    if (std::exchange(checked_offset_, image().offset()) == image().offset()) return;
    std::erase_if(synced_, [this](const auto& entry) { return !image().partition(entry.first); });
    for (const auto& [id, layout] : synced_) {
      if (layout != layout_of(id)) reconfigured_.insert(id);
      if (image().partition(id)->recovery_state == LeaderRecoveryState::kRecovering)
        cluster_.report().violate("clean election", cluster_.invariants().partitions().at(id).name() +
                                                        " is synced, and needs an unclean election");
    }
  }

  // A change of the replicas or of k can leave the absent broker as the only one known to be complete, or as the
  // only witness of a conflict that it raised before the outage.
  bool may_wait(const TopicPartition& id) {
    const PartitionRegistration& p = *image().partition(id);
    return !p.has_leader() && absent_ && reconfigured_.contains(id) &&
           (p.isr.size() + p.elr.size() == 1 || p.in_conflict.contains(BrokerId(absent_->id))) &&
           p.is_clean_member(BrokerId(absent_->id));
  }

  bool has_leader_if_possible(const TopicPartition& id) {
    const PartitionRegistration& p = *image().partition(id);
    return p.has_leader() ? cluster_.by_id(p.leader.value) != absent_ : may_wait(id);
  }

  void await_leaders() {
    const bool elected = pass(30s, [this] {
      const auto is_back = [this](const Node& node) {
        return &node == absent_ || (node.running() && node.process().is_running());
      };
      return std::ranges::all_of(cluster_.nodes(), is_back) &&
             std::ranges::all_of(synced_,
                                 [this](const auto& entry) { return has_leader_if_possible(entry.first); });
    });
    for (const auto& [id, layout] : synced_)
      if (elected && may_wait(id)) allow(cluster_.rare(), Allowance::kReconfiguredPartition);
    if (elected && absent_ && !synced_.empty()) cluster_.rare().met("power: leaders without one broker");
    if (!elected && cluster_.report().clean())
      cluster_.report().violate("clean election", "a synced partition has no leader 30 s after the outage");
  }

  ClusterWorld& cluster_;
  Prng& dice_;
  ReturnCheck returns_{cluster_};
  std::map<TopicPartition, Layout> synced_;  // throughout the run; with the layouts at its start
  std::set<TopicPartition> reconfigured_;
  Offset checked_offset_{-1};
  Node* absent_ = nullptr;  // stays down after an outage
  int64_t calls_ = 0, fail_at_call_ = 0, outages_ = 0;
  bool failing_ = false;
  io::Lifetime lifetime_;
};

}  // namespace

void run_outages(ClusterWorld& cluster) {
  PowerOutages(cluster).run_random();
}

int64_t run_swept_outage(ClusterWorld& cluster, int64_t nth) {
  return PowerOutages(cluster).run_sweep(nth);
}

}  // namespace moldau::sim
