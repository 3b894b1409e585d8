#include "sim/cluster/cluster_plan.h"

#include <algorithm>

#include "sim/groups/group_workload.h"
#include "sim/shares/share_workload.h"
#include "sim/streams/streams_workload.h"

namespace moldau::sim {
namespace {

// Configured sizes and intervals that would otherwise never matter in a run of a few seconds.
void draw_small_settings(Prng& prng, ClusterPlan& plan) {
  const auto set = [&](const char* key, int64_t least, int64_t most) {
    plan.node_configs[key] = std::to_string(prng.between(least, most));
  };
  if (prng.chance(60)) plan.tiny_limit_percent = prng.chance(50) ? 50 : 100;
  for (const char* key : {"controller.quorum.fetch.max.bytes", "offsets.load.buffer.size",
                          "transaction.state.log.load.buffer.size"})
    if (prng.chance(plan.tiny_limit_percent * 2 / 3)) set(key, 1, prng.chance(50) ? 1 : 600);
  // With one batch in each fetch, a follower that flushes is slower than the producers.
  if (prng.chance(plan.tiny_limit_percent / 2)) set("replica.fetch.max.bytes", 4000, 8000);
  if (!plan.compaction && prng.chance(70)) return;
  set("log.initial.task.delay.ms", 0, 500);
  for (const char* key :
       {"log.flush.offset.checkpoint.interval.ms", "log.flush.start.offset.checkpoint.interval.ms",
        "replica.high.watermark.checkpoint.interval.ms", "log.retention.check.interval.ms"})
    set(key, 500, 3000);
  if (!plan.compaction) return;
  set("log.cleaner.backoff.ms", 150, 600);
  if (prng.chance(70)) return;
  // The coordinators' topics are compacted too.
  set("log.roll.ms", 1000, 3000);
  set("log.cleaner.delete.retention.ms", 0, 1000);
}

// The checks of groups, transactions and compaction assume that no committed record is lost.
void allow_any_loss(Prng& prng, ClusterPlan& plan) {
  plan.members = 0;
  plan.transactions = plan.groups = plan.compaction = false;
  plan.node_configs["unclean.recovery.timeout.ms"] = std::to_string(prng.between(1000, 2000));
  plan.unclean_elections = prng.chance(40);
  if (prng.chance(30)) plan.topic_configs["unclean.leader.election.enable"] = "true";
}

void draw_group_kinds(Prng& prng, ClusterPlan& plan) {
  plan.shares = prng.chance(20);
  if (plan.shares) {
    plan.node_configs.merge(ShareWorkload::draw_broker_configs(prng));
    plan.node_configs["share.coordinator.state.topic.min.isr"] = std::to_string(plan.min_isr);
  }
  plan.streams = prng.chance(12);
  if (plan.streams) plan.node_configs.merge(StreamsWorkload::draw_broker_configs(prng));
  if ((!plan.shares && !plan.streams) || prng.chance(65)) return;
  // New coordinators replay compacted records, and pruning deletes segments.
  plan.node_configs.insert({{"log.initial.task.delay.ms", "100"},
                            {"log.retention.check.interval.ms", "2000"},
                            {"log.cleaner.backoff.ms", "500"},
                            {"log.roll.ms", std::to_string(prng.between(1000, 3000))},
                            {"log.cleaner.delete.retention.ms", std::to_string(prng.between(0, 1000))}});
}

}  // namespace

ClusterPlan draw_cluster_plan(Prng& prng) {
  ClusterPlan plan;
  plan.lanes = 1 + static_cast<int>(prng.below(2));
  const uint64_t peril = prng.below(100);
  plan.peril = peril < 20   ? DiskPeril::kNone
               : peril < 50 ? DiskPeril::kFlushed
               : peril < 57 ? DiskPeril::kOneAtATime
               : peril < 70 ? DiskPeril::kOneLossy
               : peril < 88 ? DiskPeril::kOneCopyLeft
                            : DiskPeril::kAnyLoss;
  plan.combined = prng.chance(plan.loses_disks() ? 35 : 85);
  plan.eligible_leaders = plan.peril == DiskPeril::kOneLossy || plan.loses_disks() || prng.chance(30);
  plan.topics = 1 + static_cast<int>(prng.below(2));
  plan.partitions = 1 + static_cast<int>(prng.below(2));
  const bool lossy = plan.peril == DiskPeril::kOneAtATime || plan.peril == DiskPeril::kOneLossy;
  plan.min_isr = prng.chance(80) || lossy ? 2 : 1;
  plan.topic_configs["min.insync.replicas"] = std::to_string(plan.min_isr);
  if (plan.peril == DiskPeril::kFlushed) plan.topic_configs["flush.messages"] = "1";
  if (prng.chance(60)) {
    plan.topic_configs["internal.segment.bytes"] = std::to_string(1000 + prng.below(10'000));
    plan.topic_configs["index.interval.bytes"] = std::to_string(prng.below(1000));
  }
  if (prng.chance(15)) plan.topic_configs["message.timestamp.type"] = "LogAppendTime";
  if (prng.chance(15)) plan.topic_configs["compression.type"] = "zstd";
  if (prng.chance(50)) plan.snapshot_every_bytes = 500 + static_cast<int64_t>(prng.below(3000));
  plan.producers = 1 + static_cast<int>(prng.below(2));
  plan.members = prng.chance(30) ? 1 + static_cast<int>(prng.below(3)) : 0;
  plan.administration = prng.chance(50);
  plan.clock_faults = prng.chance(30);
  plan.name_faults = prng.chance(40);
  plan.disk_full = prng.chance(50);
  plan.faulty = std::chrono::seconds(4 + prng.below(8));
  plan.between_faults = std::chrono::milliseconds(100 + prng.below(1500));
  plan.under_replicated = prng.chance(50);
  plan.quorum_acks = prng.chance(50);
  plan.eligible_leaders |= plan.quorum_acks;
  if (plan.quorum_acks && plan.combined && prng.chance(25)) {
    plan.brokers = plan.replicas = 4 + static_cast<int>(prng.below(2));
    plan.k = 2 + static_cast<int>(prng.below(2));
  }
  plan.disk_stalls = prng.chance(30);
  plan.transactions = prng.chance(25);
  plan.groups = prng.chance(25);
  if (plan.groups) plan.node_configs = GroupWorkload::broker_configs();
  if (prng.chance(15)) {
    // A partition's producers send about 5 KB/s. Throttle times stay far below kClientPatience.
    plan.byte_rate_quota = plan.topics * plan.partitions * (2000 + static_cast<int>(prng.below(4000)));
    plan.node_configs["quota.window.num"] = "2";  // a burst of one second
  }
  if (prng.chance(30)) plan.node_configs["broker.crash.detection.enable"] = "false";
  if (plan.quorum_acks && prng.chance(15)) plan.topic_configs["quorum.acks.opt.in"] = "true";
  // Without a reserve, every kind of write meets the full disk.
  if (prng.chance(50)) plan.node_configs["moldau.disk.reserve.bytes"] = "0";
  plan.compaction = prng.chance(30);
  plan.keyed_transactions = prng.chance(60);
  plan.new_producers = prng.chance(70);
  if (plan.byte_rate_quota == 0)
    plan.large_record_bytes = plan.topic_configs.contains("internal.segment.bytes") ? 500 : 3000;
  if (plan.peril == DiskPeril::kAnyLoss) allow_any_loss(prng, plan);
  draw_small_settings(prng, plan);
  if (plan.combined && prng.chance(20)) {
    plan.heal_delay_ms = static_cast<int>(prng.between(100, 2000));
    plan.brokers = std::max(plan.brokers, 4);
    plan.racks = prng.chance(50);
  }
  if (plan.peril != DiskPeril::kAnyLoss) draw_group_kinds(prng, plan);
  return plan;
}

}  // namespace moldau::sim
