#include "admin/node_reports.h"

#include <gtest/gtest.h>

#include "admin/client_report.h"
#include "api/test_image.h"
#include "api/test_runtime.h"
#include "base/json/json.h"

namespace moldau::admin {
namespace {

// Lane 0 is the control lane, and the requests come from there. Lane 1 can be stalled.
class NodeReportsTest : public ::testing::Test, io::Runtime, io::Lane, ports::QuorumPort, ports::PeersPort {
 protected:
  using Pending = std::shared_ptr<std::string>;  // empty, then the JSON or the name of the error

  NodeReportsTest() {
    on_control_lane([this] {
      reports_.emplace(
          static_cast<io::Runtime&>(*this),
          NodeReports::Sources{
              .node = BrokerId(1),
              .survey = {*this, *this, [] { return std::nullopt; },
                         [] { return api::testing::TestImage().take(); }},
              .controller = [this](const ports::ReportRequest& request) -> Result<NodeReports::Writer> {
                ++controller_reads_;
                if (request.topic == "missing") return fail(ErrorCode::kUnknownTopicOrPartition);
                return [topic = request.topic] { return "of " + topic; };
              },
              .traffic =
                  [](size_t lane) {
                    TrafficSample sample{1, 10, 100, {}};
                    sample.produce_times.add(lane == 0 ? 2 : 1000);
                    sample.produce_times.add(1000);
                    return sample;
                  },
              .clients =
                  [](size_t lane) {
                    std::vector<ports::ClientSample> samples{{{"busy"}, {1, 5, 5}}};
                    for (size_t i = 0; lane == 0 && i < kMaxReportedClients; ++i)
                      samples.push_back({{std::to_string(i)}});
                    return samples;
                  }});
    });
  }

  void on_control_lane(io::Task task) { base_.run_on(0, std::move(task)); }
  Pending enqueue(ReportKind kind, std::string topic = {}) {
    auto result = std::make_shared<std::string>();
    reports_->report(*lanes_[0], {kind, std::move(topic)},
                     [result](const ports::ReportsPort::Report& report) {
                       *result += report ? **report : std::string(error_name(report.error().code));
                     });
    return result;
  }
  Pending send(ReportKind kind) {
    Pending result;
    on_control_lane([&] { result = enqueue(kind); });
    return result;
  }
  void resume_lane() {
    stalled_ = false;
    for (io::Task& task : std::exchange(held_, {})) base_.run_on(1, std::move(task));
  }

  // The runtime
  std::span<io::Lane* const> lanes() override { return lanes_; }
  io::Clock& clock() override { return base_.clock(); }
  io::Random& random() override { return base_.random(); }
  io::Logger& logger() override { return base_.logger(); }
  io::FileSystem& files() override { return base_.files(); }
  io::Transport& transport() override { return base_.transport(); }
  io::BlockingPool& pool() override { return base_.pool(); }
  // Lane 1
  int index() const override { return 1; }
  bool inside() const override { return second_->inside(); }
  void post(io::Task task) override {
    stalled_ ? held_.push_back(std::move(task)) : second_->post(std::move(task));
  }
  io::Timer at(Instant when, io::Task task) override { return second_->at(when, std::move(task)); }
  const io::Clock& clock() const override { return second_->clock(); }
  // A quorum without a leader
  BrokerId leader(const io::Lane&) const override { return kNoBroker; }
  int16_t kraft_version(const io::Lane&) const override { return 0; }
  void describe(io::Lane&, std::function<void(ports::QuorumState)> done) override { done({}); }
  std::unique_ptr<ports::Peer> open(io::Lane&, const io::Endpoint&, ports::PeerOptions) override {
    return nullptr;
  }

  api::testing::TestRuntime base_;
  io::Lane* second_ = base_.lanes()[1];
  std::vector<io::Lane*> lanes_{base_.lanes()[0], this};
  bool stalled_ = false;
  std::vector<io::Task> held_;
  int controller_reads_ = 0;
  std::optional<NodeReports> reports_;
};

TEST_F(NodeReportsTest, TrafficIsTheSumOfTheLanes) {
  const WallMs started = base_.clock().wall_ms();
  base_.advance(std::chrono::seconds(2));
  EXPECT_EQ(*send(ReportKind::kTraffic),
            R"({"id":1,"started_ms":)" + std::to_string(started) +
                R"(,"uptime_ms":2000,"records_in":2,"bytes_in":20,"bytes_out":200,)"
                R"("produce_times":[{"up_to_us":2,"count":1},{"up_to_us":1023,"count":3}]})");
}

TEST_F(NodeReportsTest, StalledLaneFailsTrafficAndGetsOneTask) {
  stalled_ = true;
  const Pending first = send(ReportKind::kTraffic);
  EXPECT_EQ(*first, "");
  base_.advance(NodeReports::kLaneTimeout);
  EXPECT_EQ(*first, "REQUEST_TIMED_OUT");
  EXPECT_EQ(*send(ReportKind::kTraffic), "REQUEST_TIMED_OUT");
  EXPECT_EQ(*send(ReportKind::kControllerStatus), "of ");
  EXPECT_EQ(held_.size(), 1u);
  resume_lane();
  EXPECT_TRUE(send(ReportKind::kTraffic)->contains(R"("records_in":2)"));
}

TEST_F(NodeReportsTest, TheBusiestClientsAreReportedWithTheConnectionsOfAllLanes) {
  const json::Value report = json::parse(*send(ReportKind::kClients)).value();
  EXPECT_EQ(report.at("total").as_int64(), 1001);
  const json::Array& clients = report.at("clients").as_array();
  ASSERT_EQ(clients.size(), kMaxReportedClients);
  EXPECT_EQ(json::as_string(&clients[0].at("client_id")), "busy");
  EXPECT_EQ(clients[0].at("connections").as_int64(), 2);
}

TEST_F(NodeReportsTest, AnIdleTimeIsOneIntervalAndAStalledLaneIsReadOnce) {
  on_control_lane([this] { reports_->record_traffic(); });
  for (int reading = 0; reading < 8; ++reading) {
    stalled_ = reading >= 5;
    base_.advance(TrafficHistory::kInterval);
  }
  EXPECT_EQ(held_.size(), 1u);
  EXPECT_EQ(*send(ReportKind::kTrafficHistory),
            R"({"intervals":[{"start_age_ms":80000,"end_age_ms":30000,)"
            R"("records_in":0,"bytes_in":0,"bytes_out":0,"produce_times":[]}]})");
  on_control_lane([this] { reports_->stop(); });
}

TEST(TrafficHistory, KeepsAnHour) {
  TrafficHistory history;
  Instant now{};
  for (uint64_t i = 0; i < 1000; ++i) history.add(now += TrafficHistory::kInterval, {i, 3 * i, 0, {}});
  const json::Value oldest = json::parse(history.to_json(now)).value().at("intervals").as_array().back();
  EXPECT_EQ(oldest.at("end_age_ms").as_int64(), 3'600'000);
  EXPECT_EQ(oldest.at("bytes_in").as_int64(), 3);
}

TEST_F(NodeReportsTest, EqualRequestsShareOneReport) {
  std::vector<Pending> results;
  on_control_lane([&] {
    for (const char* topic : {"a", "missing", "b", "a", "b"})
      results.push_back(enqueue(ReportKind::kPartitionHistory, topic));
    EXPECT_EQ(controller_reads_, 1);
  });
  std::string all;
  for (const Pending& result : results) all += *result + ";";
  EXPECT_EQ(all, "of a;UNKNOWN_TOPIC_OR_PARTITION;of b;of a;of b;");
  EXPECT_EQ(controller_reads_, 3);
}

TEST_F(NodeReportsTest, WaitingRequestsAreBounded) {
  Pending last, refused;
  on_control_lane([&] {
    for (size_t i = 0; i < NodeReports::kMaxWaiting; ++i)
      last = enqueue(ReportKind::kPartitionHistory, std::to_string(i));
    refused = enqueue(ReportKind::kPartitionHistory, "0");
  });
  EXPECT_EQ(*last, "of 255");
  EXPECT_EQ(*refused, "THROTTLING_QUOTA_EXCEEDED");
  EXPECT_EQ(*send(ReportKind::kPartitionHistory), "of ");
}

TEST_F(NodeReportsTest, HealthHasAVerdictWithoutAController) {
  EXPECT_TRUE(send(ReportKind::kHealth)->contains("no_active_controller"));
}

TEST_F(NodeReportsTest, StopFailsEachRequestOnce) {
  stalled_ = true;
  std::vector<Pending> results;
  on_control_lane([&] {
    for (const ReportKind kind : {ReportKind::kControllerStatus, ReportKind::kHealth, ReportKind::kTraffic})
      results.push_back(enqueue(kind));
    reports_->stop();
    results.push_back(enqueue(ReportKind::kPartitionHistory));
  });
  resume_lane();
  base_.advance(2 * NodeSurvey::kTimeout);
  for (const Pending& result : results) EXPECT_EQ(*result, "BROKER_NOT_AVAILABLE");
}

}  // namespace
}  // namespace moldau::admin
