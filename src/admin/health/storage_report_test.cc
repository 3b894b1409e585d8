#include "admin/health/storage_report.h"

#include <gtest/gtest.h>

#include "admin/health/test_clusters.h"
#include "admin/health/verdict.h"
#include "protocol/messages/describe_cluster.h"

namespace moldau::health {
namespace {

StorageReport report_with_damage(std::string_view state, int64_t ranges) {
  StorageReport report;
  for (int64_t i = 0; i < ranges; ++i)
    report.damage.push_back(
        {"t", 0, 10 * i, (10 * i) + 4, std::string(state), {3}, "/data/\"x\"", "a cause"});
  report.damage_count = ranges;
  return report;
}

TEST(StorageReportTest, IsReadAsItWasWritten) {
  StorageReport report = report_with_damage(kWaitingForReplica, 2);
  report.unknown_logs = {{"/data/u-0", INT64_MAX, "a reason"}};
  report.scrub = {1, true, 2, 3, 4, 5, 6, 7, "a failure"};
  report.controllers = {100, 101};
  const std::string text = report.to_json();
  protocol::DescribeClusterResponse response;
  EXPECT_EQ(read_storage_report(response).error().code, ErrorCode::kUnsupportedVersion);
  response.report = as_bytes(text);
  EXPECT_EQ(read_storage_report(response).value(), report);
  response.report = as_bytes(text).first(20);
  EXPECT_EQ(read_storage_report(response).error().code, ErrorCode::kCorruptMessage);
}

TEST(StorageReportTest, HealthNamesTheWorstDamageFirst) {
  ClusterState state = testing::cluster_with({testing::partition({1, 2, 3}, {1, 2, 3})});
  state.storage[1].unknown_logs = {{"/data/u-0", 1, ""}};
  EXPECT_TRUE(judge_health(state).reasons.empty());
  state.storage = {{1, report_with_damage(kWaitingForReplica, 50)},
                   {2, report_with_damage(kNoIntactCopy, 1)}};
  const Verdict verdict = judge_health(state);
  ASSERT_EQ(verdict.reasons.size(), 11u);
  EXPECT_EQ(verdict.reasons[0].kind, "no_intact_copy");
  EXPECT_EQ(verdict.reasons[2].message,
            "t-0 is damaged on node 1 at offsets 10-14; the repair waits for node 3");
  EXPECT_TRUE(verdict.reasons.back().message.starts_with("51 ranges"));
  EXPECT_EQ(verdict.partitions.size(), 1u);
}

TEST(StorageReportTest, ASourceOfARunningRepairIsNotSafeToStop) {
  ClusterState state = testing::cluster_with({testing::partition({1, 2, 3}, {1, 2, 3})});
  state.storage[1] = report_with_damage(kRepairing, 1);
  EXPECT_EQ(judge_stop(state, 2)->reasons.at(0).kind, "needed_for_repair");
  EXPECT_TRUE(judge_stop(state, 1)->reasons.empty());
  EXPECT_TRUE(judge_stop(state, 4)->reasons.empty());
  state.storage[1] = report_with_damage(kNoIntactCopy, 1);
  EXPECT_TRUE(judge_stop(state, 2)->reasons.empty());
}

}  // namespace
}  // namespace moldau::health
