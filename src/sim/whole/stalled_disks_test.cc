#include "sim/whole/stalled_disks.h"

#include <gtest/gtest.h>

#include "sim/whole/cluster_run.h"

namespace moldau::sim {
namespace {

// The first violated invariant when the data disks of all three nodes stall; empty if there is none.
std::string violation_with(Isolation isolation, bool pools_only, uint64_t seed = 1) {
  ClusterPlan plan;
  plan.lanes = 2;
  plan.partitions = 4;
  plan.topic_configs["flush.messages"] = "1";
  plan.node_configs["log.initial.task.delay.ms"] = "0";
  plan.node_configs["replica.high.watermark.checkpoint.interval.ms"] = "100";
  plan.disk_stalls = true;
  plan.isolation = isolation;
  const ClusterRunResult result = run_script({.seed = seed}, plan, [&](ClusterWorld& cluster, const auto&) {
    cluster.world().run_for(std::chrono::milliseconds(300));
    check_isolation(cluster, {1, 2, 3}, pools_only);
  });
  return result.violations.empty() ? "" : result.violations.front().invariant;
}

TEST(StalledDisks, ControlTrafficNeedsItsOwnLane) {
  EXPECT_EQ(violation_with(kIsolated, false), "");
  EXPECT_EQ(violation_with({.control_lane = false, .pools = true}, false), "isolation");
}

TEST(StalledDisks, TheMetadataLogNeedsItsOwnPool) {
  int violated = 0;  // a shared pool stops only if a flush and a checkpoint both hang in it
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    EXPECT_EQ(violation_with(kIsolated, true, seed), "") << seed;
    violated += violation_with({.control_lane = true, .pools = false}, true, seed) == "isolation";
  }
  EXPECT_GT(violated, 0);
}

}  // namespace
}  // namespace moldau::sim
