#include "api/cluster/reports.h"

#include <gtest/gtest.h>

#include "api/test_bench.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_quorum.h"

namespace moldau::api::testing {
namespace {

struct ReportRequestsTest : ::testing::Test, ports::ReportsPort {
  ReportRequestsTest() {
    bench.services.reports = this;
    bench.images.image = TestImage().broker(1).take();
  }
  void report(io::Lane& /*from*/, ports::ReportRequest request, Done done) override {
    requests.push_back(std::move(request));
    done(result);
  }

  TestBench bench;
  std::vector<ports::ReportRequest> requests;
  Report result = std::make_shared<const std::string>("{}");
};

TEST_F(ReportRequestsTest, EachApiHasItsOwnReports) {
  for (const int number : {-1, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 127}) {
    const auto kind = static_cast<int8_t>(number);
    const auto quorum = bench.ask(protocol::DescribeQuorumRequest{.report = kind}, 2);
    const auto cluster = bench.ask(protocol::DescribeClusterRequest{.report = kind}, 0);
    const auto outcome = [](const auto& response) {
      return response.error_code ? error_name(ErrorCode{response.error_code}) : as_text(response.report);
    };
    EXPECT_EQ(outcome(quorum), number == 1 || number == 2 ? "{}" : "INVALID_REQUEST");
    EXPECT_EQ(outcome(cluster), number >= 3 && number <= 11 ? "{}" : "INVALID_REQUEST");
  }
  EXPECT_EQ(requests.size(), 11u);
}

TEST_F(ReportRequestsTest, HistoryNamesItsPartitionAndReturnsTheError) {
  result = fail(ErrorCode::kUnknownTopicOrPartition);
  const auto response =
      bench.ask(protocol::DescribeQuorumRequest{.report = 2, .report_partition = {"t", 7}}, 0);
  EXPECT_EQ(ErrorCode{response.error_code}, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_TRUE(requests ==
              (std::vector<ports::ReportRequest>{{ReportKind::kPartitionHistory, "t", PartitionId(7)}}));
}

TEST_F(ReportRequestsTest, RequestWithoutTheTagGetsNoReport) {
  EXPECT_TRUE(bench.ask(protocol::DescribeClusterRequest{}, 2).report.empty());
  EXPECT_TRUE(bench.ask(protocol::DescribeQuorumRequest{}, 2).report.empty());
  EXPECT_TRUE(requests.empty());
}

}  // namespace
}  // namespace moldau::api::testing
