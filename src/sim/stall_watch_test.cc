#include "io/stall_watch.h"

#include <gtest/gtest.h>

#include "sim/sim_world.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

class StallWatchTest : public testing::Test {
 protected:
  StallWatchTest() {
    world_.on_log(
        [this](SimNode&, io::Level, std::string_view, std::string_view line) { lines_.emplace_back(line); });
    watch_.set_directories({"/data", "/data/inner"});
  }
  void stall_lane_1(Duration how_long) {
    node_.runtime().stall_disk({"/data", world_.now() + how_long});
    node_.post([this] { EXPECT_TRUE(node_.disk().exists("/data/inner/t-0/0.log")); }, 1);
  }

  SimWorld world_{WorldOptions{}};
  SimNode& node_ = world_.add_node("n", {}, {.isolation = kIsolated});
  io::StallWatch& watch_ = *node_.runtime().stall_watch();
  std::vector<std::string> lines_;
};

TEST_F(StallWatchTest, ReportsALongCallOnceAndThenStopsTicking) {
  stall_lane_1(900ms);
  world_.run_for(3s);
  EXPECT_TRUE(lines_.empty());
  stall_lane_1(5s);
  world_.run_for(4s);
  EXPECT_TRUE(watch_.is_stalled(1) && !watch_.is_stalled(0));
  world_.run_for(3s);
  EXPECT_FALSE(watch_.is_stalled(1));
  EXPECT_EQ(watch_.stalls(1), 1);
  ASSERT_EQ(lines_.size(), 2U);
  EXPECT_TRUE(lines_[0].starts_with("lane 1 is stalled by the disk of /data/inner: ")) << lines_[0];
  EXPECT_EQ(lines_[1], "lane 1 has resumed after waiting about 5.0 s for the disk of /data/inner");
  const int64_t events = world_.trace().events();
  world_.run_for(1h);
  EXPECT_EQ(world_.trace().events(), events);
}

TEST_F(StallWatchTest, AWaitEndsOnceWhenItsLaneStalls) {
  io::Lane& control = node_.runtime().control_lane();
  int ended = 0;
  std::vector<io::Task> replies;
  const auto wait_for_lane_1 = [&] { replies.push_back(watch_.or_when_stalled(1, [&] { ++ended; })); };
  control.post(wait_for_lane_1);
  stall_lane_1(5s);
  world_.run_for(900ms);
  EXPECT_EQ(ended, 0);
  world_.run_for(1s);
  EXPECT_EQ(ended, 1);
  control.post(wait_for_lane_1);
  world_.run_for(100ms);
  EXPECT_EQ(ended, 2);
  for (io::Task& reply : replies) control.post(std::move(reply));
  world_.run_for(5s);
  EXPECT_EQ(ended, 2);
}

}  // namespace
}  // namespace moldau::sim
