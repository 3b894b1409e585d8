#include "sim/damage/damage_workload.h"

#include <fmt/format.h>

#include "io/lifetime.h"
#include "raft/driver/raft_directory.h"
#include "sim/cluster/fault_limits.h"
#include "sim/damage/intact_copy.h"
#include "sim/damage/partition_damager.h"
#include "sim/invariants/allowances.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

class DamageWorkload final : public Workload {
 public:
  explicit DamageWorkload(ClusterWorld& cluster)
      : cluster_(cluster), invariants_(cluster.invariants()), dice_(cluster.world().faults()) {
    cluster.before_start = lifetime_.guard([this](Node& node) { undo_torn_writes(node); });
    cluster.on_error = lifetime_.guard([this](Node& node, std::string_view line) { on_error(node, line); });
    invariants_.observe_replicas(lifetime_.guard([this](BrokerId broker, const Partition& partition) {
      if (partition.log().damage().any() && dice_.chance(10)) disturb_repair(*cluster_.by_id(broker.value));
    }));
  }

  void start() override {}
  void begin_faults() override {
    rounds_left_ = dice_.between(2, 4);
    later(from_ms(dice_.between(500, 2500)), [this] { strike(); });
    watch_repairs();
  }
  void calm_down() override { rounds_left_ = crashes_left_ = 0; }
  std::vector<ProgressGoal> progress_goals() const override { return {}; }

  void finish(const RunUntil& /*run_until*/) override {
    // The scrubber needs a step for each tiny segment while the producers go on, so its next pass may take minutes.
    const Instant deadline = cluster_.world().now() + 300s;
    while (cluster_.report().clean() && !first_flaw_anywhere().empty()) {
      if (cluster_.world().now() > deadline)
        return cluster_.report().violate("intact copy", first_flaw_anywhere());
      cluster_.until([this] { return cluster_.revive(), false; }, 500ms);
    }
  }

 private:
  using Node = ClusterWorld::Node;

  void later(Duration delay, io::Task task) {
    cluster_.world().after(delay, lifetime_.guard(std::move(task)));
  }
  Node& any_node() { return cluster_.nodes()[dice_.below(cluster_.nodes().size())]; }

  // ---- faults

  void strike() {
    if (rounds_left_ == 0) return;
    later(from_ms(dice_.between(1000, 4000)), [this] { strike(); });
    if (is_lossy(cluster_.plan()) && !invariants_.all_recovered()) return;
    --rounds_left_;
    crashes_left_ = dice_.between(0, 2);
    for (const auto& [id, ledger] : invariants_.partitions())
      if (invariants_.image()->partition(id) && !harms_.contains(id)) damage_partition(id);
    if (damaged_metadata_ == nullptr && dice_.chance(20)) damage_metadata_log();
    cluster_.has_damage = !harms_.empty() || damaged_metadata_;
    if (is_lossy(cluster_.plan()) || dice_.chance(60)) return;
    const uint64_t percent = dice_.chance(50) ? 100 : 30;
    for (Node& node : cluster_.nodes())
      if (node.running() && dice_.chance(percent)) restart(node, crash_kind());
  }

  void damage_partition(const TopicPartition& id) {
    PartitionLedger& ledger = invariants_.partition(id);
    PartitionDamager damager(cluster_, ledger);
    for (int64_t strikes = dice_.between(0, 6); strikes > 0; --strikes) damager.strike();
    if (damager.harms().empty()) return;
    cluster_.rare().met("damage: a partition");
    for (const Harm& harm : damager.harms()) ledger.damaged(harm.broker, harm.first, harm.last);
    harms_[id] = damager.harms();
    checked_ends_[id] = ledger.committed_end();
  }

  StoredLog metadata_log_of(const Node& node) const {
    return read_stored_log(node.machine->disk(), raft_directory(cluster_.plan().metadata_dir()));
  }

  // Any batch that is committed, and that the node and every voter have applied.
  void damage_metadata_log() {
    Node& node = any_node();
    StoredLog log = metadata_log_of(node);
    int64_t last = invariants_.image()->offset().value;
    for (const Node& voter : cluster_.nodes())
      if (voter.is_controller)
        last = std::min(last, voter.running() && voter.process().inside().follower
                                  ? voter.process().inside().follower->replay().image().offset().value
                                  : -1);
    // Bytes that wait for their sync would stop the node, as a lost write.
    if (node.running()) {
      const MetadataFollower* follower = node.process().inside().follower;
      last = std::min(last, follower ? follower->replay().image().offset().value : -1);
    }
    std::erase_if(log.batches, [last](const StoredBatch& batch) { return batch.last > last; });
    if (log.batches.empty() || !log.flaw.empty()) return;
    const StoredBatch& batch =
        dice_.chance(25) ? log.batches.back() : log.batches[dice_.below(log.batches.size())];
    const int64_t within = dice_.between(0, batch.size - 1);
    node.machine->disk().flip_bit(batch.path, batch.position + within, static_cast<int>(dice_.below(8)));
    node.machine->disk().evict(batch.path);
    cluster_.note("damage: a bit of the metadata log",
                  fmt::format("node{} {} at byte {}+{}", node.id, batch.path, batch.position, within));
    damaged_metadata_ = &node;
    damaged_metadata_batch_ = batch;
  }

  Crash crash_kind() {
    return cluster_.plan().peril == DiskPeril::kFlushed && dice_.chance(50) ? Crash::kPowerLoss
                                                                            : Crash::kProcessKill;
  }

  void restart(Node& node, Crash how) {
    cluster_.note(how == Crash::kPowerLoss ? "damage: a power loss" : "damage: a kill", node.machine->name());
    for (Node& each : cluster_.nodes()) cluster_.ill(each, 5s);
    cluster_.crash(node, how);
    later(from_ms(dice_.between(1, 1000)), [this, &node] { cluster_.start(node); });
  }

  void disturb_repair(Node& node) {
    if (crashes_left_ == 0 || is_lossy(cluster_.plan())) return;
    --crashes_left_;
    later(std::chrono::microseconds(dice_.long_tail(2000)), [this, &node] {
      if (node.running()) restart(node, crash_kind());
    });
  }

  // ---- allowances

  // Without the crash witness, recovery takes damage for a torn write unless the disk proves that the bytes were durable. With
  // it, a replica fetches its unsynced records again, which needs the other replicas to have them intact.
  void undo_torn_writes(Node& node) {
    SimFileSystem& disk = node.machine->disk();
    for (const auto& [id, harms] : harms_) {
      const std::string directory =
          find_log_directory(cluster_, BrokerId(node.id), invariants_.partition(id));
      if (directory.empty()) continue;
      const int64_t durable_end = provably_durable_end(disk, directory);
      // A harm can be undone only after those that lie on top of it.
      const auto is_in_torn_part = [&, &all = harms](const Harm& harm) {
        return std::ranges::any_of(all, [&](const Harm& torn) {
          return torn.broker == harm.broker && torn.last >= durable_end && torn.first <= harm.last;
        });
      };
      const auto is_own = [&](const Harm& harm) { return harm.broker.value == node.id; };
      if (node.served_on_mount == disk.mounts() && std::ranges::all_of(harms, is_own)) {
        PartitionLedger& ledger = invariants_.partition(id);
        if (const auto sight = ledger.replicas().find(BrokerId(node.id));
            sight != ledger.replicas().end() && std::ranges::any_of(harms, is_in_torn_part))
          ledger.damaged(sight->first, durable_end, sight->second.log_end - 1);
        continue;
      }
      for (auto harm = harms.rbegin(); harm != harms.rend(); ++harm)
        if (is_own(*harm) && is_in_torn_part(*harm) && undo(*harm, disk, directory))
          allow(cluster_.rare(), Allowance::kTornWrite);
    }
  }

  // A flush that finds wrong bytes among those that it must sync fails the log directory. The operator restarts the node.
  void on_error(Node& node, std::string_view line) {
    if (node.may_give_up || !line.contains("the disk has lost a write")) return;
    for (const auto& [id, harms] : harms_) {
      for (const Harm& harm : harms) {
        if (harm.broker.value != node.id || !harm.unflushed ||
            !line.contains(invariants_.partition(id).name() + "/" + harm.file))
          continue;
        allow(cluster_.rare(), Allowance::kLostWrite);
        node.may_give_up = true;
        for (Node& each : cluster_.nodes()) cluster_.ill(each, 5s);
        return later(300ms, [this, &node] { restart(node, Crash::kProcessKill); });
      }
    }
  }

  // ---- repairs

  bool is_repaired(const TopicPartition& id, const std::vector<Harm>& harms) {
    const PartitionRegistration* registration = invariants_.image()->partition(id);
    return !registration || std::ranges::all_of(harms, [&](const Harm& harm) {
      const PartitionLedger& ledger = invariants_.partition(id);
      // A broker that is down may get its replica back before it has deleted the log.
      if (!registration->replicas.contains(harm.broker))
        return find_log_directory(cluster_, harm.broker, ledger).empty();
      // Damage below the log start stays, and a restart can lower the start again.
      return first_flaw(ledger, harm.broker, checked_ends_.at(id)).empty() &&
             !is_present(harm, cluster_.by_id(harm.broker.value)->machine->disk(),
                         find_log_directory(cluster_, harm.broker, ledger));
    });
  }

  std::string metadata_flaw() const {
    if (!damaged_metadata_) return {};
    if (!damaged_metadata_->running() || !damaged_metadata_->process().is_running())
      return fmt::format("node {} does not run", damaged_metadata_->id);
    const StoredLog log = metadata_log_of(*damaged_metadata_);
    const StoredBatch& old = damaged_metadata_batch_;
    for (const StoredBatch& batch : log.batches)
      if (batch.crc == old.crc && (batch.base != old.base || batch.epoch != old.epoch))
        return fmt::format("{} has a wrong header at byte {}", batch.path, batch.position);
    return log.flaw;
  }

  void watch_repairs() {
    std::erase_if(harms_, [this](const auto& entry) {
      if (!is_repaired(entry.first, entry.second)) return false;
      if (!invariants_.image()->partition(entry.first)) return true;  // a broker may still open its log
      for (const Harm& harm : entry.second) invariants_.partition(entry.first).repaired(harm.broker);
      return true;
    });
    if (metadata_flaw().empty()) damaged_metadata_ = nullptr;
    cluster_.has_damage = !harms_.empty() || damaged_metadata_;
    later(400ms, [this] { watch_repairs(); });
  }

  // Nobody needs to repair records below the log start offset.
  bool has_deleted_damage(const TopicPartition& id, BrokerId broker) {
    const auto harms = harms_.find(id);
    return harms != harms_.end() && std::ranges::any_of(harms->second, [&](const Harm& harm) {
             if (harm.broker != broker) return false;
             const ReplicaSight& sight = invariants_.partition(id).replicas().at(broker);
             return harm.last < sight.log_start && is_present(harm, *sight.disk, sight.directory);
           });
  }

  std::string first_flaw_anywhere() {
    for (const auto& [id, end] : checked_ends_) {
      const PartitionRegistration* registration = invariants_.image()->partition(id);
      const PartitionLedger& ledger = invariants_.partition(id);
      if (!registration || ledger.has_lost_records()) continue;  // maybe with the last intact copy
      for (const int32_t broker : registration->replicas.raw())
        if (std::string flaw = first_flaw(ledger, BrokerId(broker), end);
            !flaw.empty() && !has_deleted_damage(id, BrokerId(broker)))
          return flaw;
      if (ledger.cleaned_below() == 0) continue;
      if (std::string flaw = first_lost_key(ledger); !flaw.empty()) return flaw;
    }
    return metadata_flaw();
  }

  ClusterWorld& cluster_;
  ClusterInvariants& invariants_;
  Prng& dice_;
  int64_t rounds_left_ = 0, crashes_left_ = 0;
  std::map<TopicPartition, std::vector<Harm>> harms_;  // that are not repaired yet
  std::map<TopicPartition, int64_t> checked_ends_;     // of each partition that was ever damaged
  Node* damaged_metadata_ = nullptr;
  StoredBatch damaged_metadata_batch_;
  io::Lifetime lifetime_;
};

}  // namespace

std::unique_ptr<Workload> make_damage_workload(ClusterWorld& cluster) {
  return std::make_unique<DamageWorkload>(cluster);
}

}  // namespace moldau::sim
