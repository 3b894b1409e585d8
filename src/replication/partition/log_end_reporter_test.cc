#include "replication/partition/log_end_reporter.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

TEST(LogEndReporter, EveryReportIsSentAndRepeatedWhenTheyExceedOneHeartbeat) {
  constexpr int32_t kPartitions = LogEndReporter::kMaxPerHeartbeat * 3 / 2;
  LogEndReporter reporter;
  for (int32_t p = 0; p < kPartitions; ++p)
    reporter.set({Uuid{1, 1}, PartitionId(p)}, {.leader_epoch = 4, .log_end = p});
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

TEST(LogEndReporter, AnEpochWithoutRecordsIsNotReported) {
  LeaderEpochs epochs;
  epochs.assign(LeaderEpoch(1), Offset(0));
  epochs.assign(LeaderEpoch(3), Offset(40));
  EXPECT_EQ(LogEndReporter::describe(LeaderEpoch(4), Offset(40), Offset(0), epochs).epochs.back().epoch, 1);
  EXPECT_EQ(LogEndReporter::describe(LeaderEpoch(4), Offset(41), Offset(0), epochs).epochs.back().epoch, 3);
}

}  // namespace
}  // namespace moldau
