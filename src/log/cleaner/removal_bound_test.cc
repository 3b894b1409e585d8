#include "log/cleaner/removal_bound.h"

#include <gtest/gtest.h>

#include <vector>

namespace moldau {
namespace {

struct RemovalBoundTest : ::testing::Test {
  void lead(const std::vector<int32_t>& replicas) {
    removal.lead(BrokerId(1), std::vector<BrokerId>(replicas.begin(), replicas.end()));
  }
  void report(int32_t follower, int64_t cleaned) { removal.on_report(BrokerId(follower), Offset(cleaned)); }
  int64_t below() { return removal.begin_round(Offset(100), 0).below.value; }

  RemovalBound removal;
};

TEST_F(RemovalBoundTest, EveryAssignedReplicaCounts) {
  lead({1, 2, 3});
  report(2, 200);
  EXPECT_EQ(below(), 0);
  EXPECT_EQ(removal.slowest_follower(), BrokerId(3));
  report(3, 200);
  EXPECT_EQ(below(), 100) << "the leader itself";
  report(3, 40);
  EXPECT_EQ(below(), 40) << "a lower report replaces a higher one";
  lead({1, 2});
  EXPECT_EQ(below(), 100);
  lead({1, 2, 3});
  EXPECT_EQ(below(), 0) << "a replica that is added again copies from the start";
}

TEST_F(RemovalBoundTest, PlaceholdersHoldNothingBack) {
  lead({1, -1, -2});
  EXPECT_EQ(below(), RemovalLimit().below.value);
}

TEST_F(RemovalBoundTest, AFollowerWaitsForItsLeader) {
  EXPECT_EQ(below(), 0);
  removal.on_leader_bound(Offset(60));
  EXPECT_EQ(below(), 60);
}

TEST_F(RemovalBoundTest, MarkersWaitUntilAllHaveCleanedAsFar) {
  const auto expired_by = [&](int64_t bound, int64_t cleaned, WallMs now_ms) {
    removal.on_leader_bound(Offset(bound));
    return removal.begin_round(Offset(cleaned), now_ms).markers_expired_by;
  };
  EXPECT_EQ(expired_by(50, 100, 1000), -1);
  EXPECT_EQ(expired_by(99, 200, 2000), -1);
  EXPECT_EQ(expired_by(100, 300, 3000), 1000) << "a replica that is always ahead makes progress";
  EXPECT_EQ(expired_by(400, 400, 4000), 4000);
}

}  // namespace
}  // namespace moldau
