#include "replication/logs/loading_lines.h"

#include <gtest/gtest.h>

#include "log/testdata/log_fixture.h"
#include "sim/sim_world.h"

namespace moldau {
namespace {

TEST(LoadingLinesTest, ReportsASlowRecoveryButNoWaitBeforeIt) {
  sim::SimWorld world({.seed = 1});
  test::Lines logger;
  LoadingLines lines(*world.add_node("broker").runtime().lanes()[0], logger, "loaded");
  const auto progress = lines.begin("t-0");
  world.run_for(std::chrono::seconds(3));
  progress({});
  progress({.segments_total = 2});
  EXPECT_TRUE(logger.lines.empty());
  world.run_for(std::chrono::seconds(3));
  progress({.segments_total = 2});
  EXPECT_EQ(logger.lines.size(), 1U);
}

}  // namespace
}  // namespace moldau
