#include "sim/whole/stalled_disks.h"

#include <gtest/gtest.h>

#include "sim/whole/cluster_run.h"

namespace moldau::sim {
namespace {

// The first violated invariant when the data disks of all three nodes stall; empty if there is none.
std::string violation_with(Isolation isolation, bool pools_only) {
  ClusterPlan plan;
  plan.lanes = 2;
  plan.partitions = 4;
  plan.topic_configs["flush.messages"] = "1";
  plan.disk_stalls = true;
  plan.isolation = isolation;
  const ClusterRunResult result = run_script({.seed = 1}, plan, [&](ClusterWorld& cluster, const auto&) {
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
  EXPECT_EQ(violation_with(kIsolated, true), "");
  EXPECT_EQ(violation_with({.control_lane = true, .pools = false}, true), "isolation");
}

}  // namespace
}  // namespace moldau::sim
