#include "sim/whole/cluster_plan.h"

#include "sim/groups/group_workload.h"

namespace moldau::sim {

ClusterPlan draw_cluster_plan(Prng& prng) {
  ClusterPlan plan;
  plan.combined = prng.chance(75);
  plan.lanes = 1 + static_cast<int>(prng.below(2));
  const uint64_t peril = prng.below(10);
  plan.peril = peril < 3   ? DiskPeril::kNone
               : peril < 7 ? DiskPeril::kFlushed
               : peril < 8 ? DiskPeril::kOneAtATime
                           : DiskPeril::kOneLossy;
  plan.eligible_leaders = plan.peril == DiskPeril::kOneLossy || prng.chance(30);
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
  plan.disk_full = prng.chance(10);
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
  plan.transactions = prng.chance(30);
  plan.groups = prng.chance(25);
  if (plan.groups) plan.node_configs = GroupWorkload::broker_configs();
  if (prng.chance(15)) {
    // A partition's producers send about 5 KB/s. Throttle times stay far below kClientPatience.
    plan.byte_rate_quota = plan.topics * plan.partitions * (2000 + static_cast<int>(prng.below(4000)));
    plan.node_configs["quota.window.num"] = "2";  // a burst of one second
  }
  if (prng.chance(30)) plan.node_configs["broker.crash.detection.enable"] = "false";
  return plan;
}

}  // namespace moldau::sim
