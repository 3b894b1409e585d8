#include "admin/health_probes.h"

#include <gtest/gtest.h>

#include "api/test_image.h"
#include "sim/sim_world.h"

namespace moldau::admin {
namespace {

// Node 1 leads a quorum of three. The nodes in `following` fetch all the time.
class HealthProbesTest : public ::testing::Test, ports::QuorumPort, ports::PeersPort {
 protected:
  HealthProbesTest() : world_({}), machine_(world_.add_node("node")) {
    api::testing::TestImage image;
    image.broker(1).broker(2).broker(3).topic(
        "t", 1, std::vector(150, api::testing::TestPartition{{1, 2, 3}, {1, 2, 3}, 1}));
    image_ = image.take();
    committed_ = image_->end().offset;
    on_lane([this] {
      probes_.emplace(machine_.runtime().control_lane(), machine_.runtime().pool(), BrokerId(1), 2);
    });
  }
  ~HealthProbesTest() override {
    on_lane([this] { probes_.reset(); });
  }

  void on_lane(io::Task task) {
    machine_.runtime().control_lane().post(std::move(task));
    world_.run_for(std::chrono::milliseconds(10));
  }
  void start() {
    on_lane([this] {
      probes_->start({*this, *this, [] { return std::nullopt; }, [this] { return image_; }});
    });
  }
  // /safe-to-stop with this query; /health if there is none.
  std::shared_ptr<http::Response> send(const char* query = nullptr) {
    auto response = std::make_shared<http::Response>(0);
    on_lane([=, this] {
      const auto done = [response](http::Response given) { *response = std::move(given); };
      query ? probes_->safe_to_stop(query, done) : probes_->health(done);
    });
    return response;
  }
  std::string text_of(const std::shared_ptr<http::Response>& response) {
    EXPECT_TRUE(world_.run_until([&] { return response->status != 0; }, 2 * NodeSurvey::kTimeout));
    return std::to_string(response->status) + " " + response->body;
  }
  void expect(const char* query, std::string_view status, std::string_view part) {
    const std::string text = text_of(send(query));
    EXPECT_TRUE(text.starts_with(status) && text.contains(part)) << text.substr(0, 600);
  }

  BrokerId leader(const io::Lane&) const override { return BrokerId(1); }
  int16_t kraft_version(const io::Lane&) const override { return 0; }
  void describe(io::Lane&, std::function<void(ports::QuorumState)> done) override {
    ports::QuorumState state{BrokerId(1), LeaderEpoch(1), committed_, {}, {}};
    for (const int32_t id : following_) last_fetch_ms_[id] = machine_.runtime().clock().wall_ms();
    for (int32_t id = 1; id <= 3; ++id)
      state.voters.push_back({BrokerId(id), {}, committed_, last_fetch_ms_[id]});
    done(std::move(state));
  }
  std::unique_ptr<ports::Peer> open(io::Lane&, const io::Endpoint&, ports::PeerOptions) override {
    return nullptr;
  }

  sim::SimWorld world_;
  sim::SimNode& machine_;
  std::shared_ptr<const ClusterImage> image_;
  Offset committed_;
  std::vector<int32_t> following_{1, 2, 3};
  std::map<int32_t, WallMs> last_fetch_ms_;
  std::optional<HealthProbes> probes_;
};

TEST_F(HealthProbesTest, FollowTheQuorum) {
  expect(nullptr, "503", "the node is starting");
  start();
  expect(
      nullptr, "200",
      R"({"healthy":true,"controller":1,"voters":3,"brokers":3,"partitions":150,"placeholders":0,"reasons":[],"affected_partitions":[]})");
  expect("", "200", R"({"broker":1,"safe_to_stop":true,)");
  following_ = {1, 2};
  expect(nullptr, "503", "unresponsive_broker");
  expect("broker=3", "200", R"({"broker":3,"safe_to_stop":true,)");
  expect("broker=2", "503", "150 partitions would be below the min ISR");
  expect(
      "broker=2", "503",
      R"("partition":99,"reason":"would_be_under_min_isr","leader":1,"replicas":[1,2,3],"isr":[1,2,3],"min_isr":2}]})");
  following_ = {1};
  expect("broker=3", "503", "no_active_controller");
}

TEST_F(HealthProbesTest, AStaleImageIsNeitherHealthyNorSafe) {
  start();
  committed_ = committed_ + int64_t{1};
  expect(nullptr, "503", "no_current_metadata");
  expect("", "503", "no_current_metadata");
}

TEST_F(HealthProbesTest, ARequestDoesNotJoinARunningSurvey) {
  start();
  const auto first = send(), second = send();
  EXPECT_TRUE(text_of(first).starts_with("200"));
  following_ = {1};
  EXPECT_TRUE(text_of(second).starts_with("503"));
}

TEST_F(HealthProbesTest, TheMinIsrMayHaveBlanksAndASign) {
  api::testing::TestImage image;
  image.broker(1).broker(2).broker(3).topic(
      "t", 1, std::vector(1, api::testing::TestPartition{{1, 2, 3}, {1, 2, 3}, 1}));
  image_ = image.config(ConfigType::kTopic, "t", "min.insync.replicas", " +3").take();
  committed_ = image_->end().offset;
  start();
  expect("broker=3", "503", R"("min_isr":3)");
}

TEST_F(HealthProbesTest, BadQueriesAreRefused) {
  start();
  for (const char* query : {"broker=", "broker=1x", "broker=-1", "broker=99999999999", "id=2"})
    expect(query, "400", "?broker=1");
  expect("broker=9", "404", "neither a registered broker nor a voter");
}

}  // namespace
}  // namespace moldau::admin
