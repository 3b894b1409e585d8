#include "replication/partition/log_end_reporter.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

TEST(LogEndReporter, EveryReportIsSentAndRepeatedWhenTheyExceedOneHeartbeat) {
  constexpr int32_t kPartitions = LogEndReporter::kMaxPerHeartbeat * 3 / 2;
  LogEndReporter reporter;
  for (int32_t p = 0; p < kPartitions; ++p)
    reporter.set({Uuid{1, 1}, PartitionId(p)}, LeaderEpoch(4), Offset(p));
  for (int round = 0; round < 2; ++round) {
    std::set<int32_t> sent;
    for (int heartbeat = 0; heartbeat < 2; ++heartbeat) {
      const auto reports = reporter.take();
      EXPECT_LE(reports.size(), LogEndReporter::kMaxPerHeartbeat);
      for (const auto& report : reports) sent.insert(report.partition);
    }
    EXPECT_EQ(std::ssize(sent), kPartitions);
    EXPECT_FALSE(reporter.has_unsent());
  }
}

}  // namespace
}  // namespace moldau
