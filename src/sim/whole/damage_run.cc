#include "sim/whole/damage_run.h"

#include <fmt/format.h>

#include "sim/compaction/keyed_producer.h"
#include "sim/damage/partition_damager.h"
#include "sim/whole/cluster_stage.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

constexpr const char* kMetadataLogDirectory = "/data/__cluster_metadata-0";

ClusterPlan draw_damage_plan(Prng& prng) {
  ClusterPlan plan;
  plan.damages_files = true;
  plan.eligible_leaders = true;
  plan.combined = prng.chance(80);
  plan.lanes = static_cast<int>(prng.between(1, 2));
  plan.partitions = static_cast<int>(prng.between(1, 2));
  plan.producers = 1;
  plan.quorum_acks = prng.chance(40);
  plan.transactions = prng.chance(25);
  plan.compaction = prng.chance(25);
  plan.keyed_transactions = prng.chance(50);
  plan.members = prng.chance(25) ? 1 : 0;
  if (prng.chance(40)) {
    plan.peril = DiskPeril::kFlushed;
    plan.topic_configs["flush.messages"] = "1";
  }
  if (prng.chance(80))
    plan.topic_configs["internal.segment.bytes"] = std::to_string(prng.between(1000, 5000));
  plan.topic_configs["index.interval.bytes"] = std::to_string(prng.below(1000));
  if (prng.chance(50)) plan.snapshot_every_bytes = prng.between(500, 3500);
  if (prng.chance(40)) plan.tiny_limit_percent = 50;
  plan.node_configs = {{"log.initial.task.delay.ms", "100"},
                       {"log.cleaner.backoff.ms", "400"},
                       {"log.scrub.interval.ms", std::to_string(prng.between(1000, 3000))}};
  // After a power loss, nothing tells damage in the active segment from a torn write, unless the checkpoint covers it.
  if (plan.peril == DiskPeril::kFlushed) plan.node_configs["log.flush.offset.checkpoint.interval.ms"] = "300";
  return plan;
}

class DamageRound {
 public:
  DamageRound(ClusterStage& stage, bool print_log)
      : stage_(stage), cluster_(stage.cluster()), dice_(cluster_.world().faults()), print_log_(print_log) {}

  void run() {
    stage_.await("all replicas are in sync", [this] { return cluster_.is_settled(); });
    std::map<TopicPartition, int64_t> ends;
    for (const auto& [id, ledger] : cluster_.invariants().partitions()) ends[id] = ledger.committed_end();
    stage_.run_for(1s);  // the readers at the tail, which check no checksum, pass those offsets
    if (dice_.chance(40)) take_down();
    if (!cluster_.report().clean()) return;
    for (const auto& [id, end] : ends) damage_partition(id, end);
    if (dice_.chance(30)) damage_metadata_log();
    start_all();
    for (int64_t faults = dice_.between(0, 2); faults > 0; --faults) disturb_repair();
    await_repair();
  }

 private:
  ClusterWorld::Node& any_node() { return cluster_.nodes()[dice_.below(cluster_.nodes().size())]; }

  void crash(ClusterWorld::Node& node) {
    const bool loses_power = cluster_.plan().peril == DiskPeril::kFlushed && dice_.chance(50);
    say(loses_power ? "a power loss" : "a kill", node.machine->name());
    for (ClusterWorld::Node& each : cluster_.nodes()) cluster_.ill(each, 5s);
    cluster_.crash(node, loses_power ? Crash::kPowerLoss : Crash::kProcessKill);
  }

  void take_down() {
    if (dice_.chance(50)) stage_.stop_cleanly(any_node().id);
    const uint64_t percent = dice_.chance(50) ? 100 : 30;
    for (ClusterWorld::Node& node : cluster_.nodes())
      if (node.running() && dice_.chance(percent)) crash(node);
  }

  void start_all() {
    for (ClusterWorld::Node& node : cluster_.nodes()) cluster_.start(node);
  }

  void say(const std::string& kind, const std::string& place) {
    cluster_.rare().met("damage: " + kind);
    if (print_log_) fmt::print("damage: {}: {}\n", kind, place);
  }

  void damage_partition(const TopicPartition& id, int64_t end) {
    const PartitionLedger& ledger = cluster_.invariants().partitions().at(id);
    if (!ledger.registration()) return;
    std::vector<PartitionDamager::Replica> replicas;
    int64_t start = 0;
    for (const int32_t broker : ledger.registration()->replicas.raw()) {
      SimFileSystem& disk = stage_.node(broker).machine->disk();
      const auto sight = ledger.replicas().find(BrokerId(broker));
      if (sight == ledger.replicas().end()) return;
      start = std::max(start, sight->second.log_start);
      end = std::min(end, sight->second.log_end);
      replicas.push_back({broker, &disk, read_stored_log(disk, "/data/" + ledger.name())});
    }
    PartitionDamager& damager = damagers_.try_emplace(id, std::move(replicas), start, end).first->second;
    for (int64_t strikes = dice_.between(0, 6); strikes > 0; --strikes)
      if (const auto strike = damager.strike(dice_)) say(strike->kind, strike->place);
  }

  void damage_metadata_log() {
    ClusterWorld::Node& node = any_node();
    const StoredLog log = read_stored_log(node.machine->disk(), kMetadataLogDirectory);
    if (log.batches.size() < 2) return;
    const StoredBatch& batch =
        log.batches[dice_.below(log.batches.size() - 1)];  // the last could be a torn write
    const int64_t within = dice_.between(0, batch.size - 1);
    node.machine->disk().flip_bit(batch.path, batch.position + within, static_cast<int>(dice_.below(8)));
    say("a bit of the metadata log",
        fmt::format("node{} {} at byte {}+{}", node.id, batch.path, batch.position, within));
    damaged_metadata_ = &node;
  }

  void disturb_repair() {
    // Repairs take milliseconds, so wait for the files to change.
    const std::string flaw = first_flaw();
    for (int64_t steps = dice_.between(0, 100); steps > 0 && first_flaw() == flaw; --steps)
      stage_.run_for(20ms);
    ClusterWorld::Node& node = any_node();
    const int other = any_node().id;
    if (other != node.id && dice_.chance(30)) {
      for (ClusterWorld::Node& each : cluster_.nodes()) cluster_.ill(each, 5s);
      stage_.cut(node.id, other);
      stage_.run_for(1s);
      stage_.heal(node.id, other);
    } else {
      crash(node);
      stage_.run_for(from_ms(dice_.between(0, 1000)));
      start_all();
    }
  }

  std::string first_flaw() {
    for (const auto& [id, damager] : damagers_) {
      const PartitionLedger& ledger = cluster_.invariants().partitions().at(id);
      // The workloads check the contents of compacted topics.
      const bool compacted = ledger.name().starts_with("__") || ledger.name().starts_with(kKeyedTopic);
      for (const PartitionDamager::Replica& replica : damager.replicas()) {
        const StoredLog now = read_stored_log(*replica.disk, "/data/" + ledger.name());
        const std::string flaw =
            !now.flaw.empty() || compacted ? now.flaw : first_lost_batch(replica.log, now, 0, damager.end());
        if (!flaw.empty()) return fmt::format("node {}: {}", replica.node, flaw);
      }
    }
    return damaged_metadata_ ? read_stored_log(damaged_metadata_->machine->disk(), kMetadataLogDirectory).flaw
                             : "";
  }

  void await_repair() {
    const Instant deadline = stage_.now() + 60s;
    stage_.run_for(4s);  // a pass of the scrubber, for the damage that first_flaw() cannot see
    while (cluster_.report().clean() && !first_flaw().empty()) {
      if (stage_.now() > deadline) return cluster_.report().violate("intact copy", first_flaw());
      stage_.run_for(500ms);
      cluster_.bury();
    }
  }

  ClusterStage& stage_;
  ClusterWorld& cluster_;
  Prng& dice_;
  const bool print_log_;
  std::map<TopicPartition, PartitionDamager> damagers_;
  ClusterWorld::Node* damaged_metadata_ = nullptr;
};

}  // namespace

ClusterRunResult run_damage(const ClusterRunOptions& options) {
  Prng prng(options.seed, "plan");
  return run_script(options, draw_damage_plan(prng),
                    [&](ClusterWorld& cluster, const ClusterStage::Producers& producers) {
                      ClusterStage stage(cluster, producers);
                      stage.run_for(2s);
                      for (int round = 0; round < 2 && cluster.report().clean(); ++round)
                        DamageRound(stage, options.print_log).run();
                    });
}

}  // namespace moldau::sim
