// The helpers of io/ that need lanes and a pool to run.
#include <gtest/gtest.h>

#include "io/fan_out.h"
#include "io/lifetime.h"
#include "sim/sim_world.h"

namespace moldau::sim {
namespace {

class IoHelpersTest : public testing::Test {
 protected:
  io::Runtime& runtime() { return node_.runtime(); }
  io::Lane& home() { return runtime().control_lane(); }
  bool wait_for(const bool& flag) {
    return world_.run_until([&] { return flag; }, std::chrono::minutes(1));
  }

 private:
  SimWorld world_{{.seed = 3}};
  SimNode& node_ = world_.add_node("n1");
};

TEST(Lifetime, AGuardedCallbackRunsOnlyWhileItsOwnerExists) {
  auto lifetime = std::make_unique<io::Lifetime>();
  int sum = 0;
  auto add = lifetime->guard([&sum](std::unique_ptr<int> value) { sum += *value; });
  add(std::make_unique<int>(1));
  lifetime.reset();
  add(std::make_unique<int>(10));
  EXPECT_EQ(sum, 1);
}

TEST_F(IoHelpersTest, APoolCallReturnsItsValueOnTheLane) {
  bool done = false;
  runtime().pool().call(
      home(), [] { return std::make_unique<int>(7); },
      [&](std::unique_ptr<int> value) {
        EXPECT_TRUE(home().inside());
        EXPECT_EQ(*value, 7);
        done = true;
      });
  EXPECT_TRUE(wait_for(done));
}

TEST_F(IoHelpersTest, GatherReturnsTheValuesInLaneOrder) {
  const auto lanes = runtime().lanes();
  ASSERT_GT(lanes.size(), 1U);
  bool done = false;
  io::gather<size_t>(
      home(), lanes,
      [&](size_t i, auto reply) {
        EXPECT_TRUE(lanes[i]->inside());
        runtime().pool().call(
            *lanes[i], [i] { return i; }, std::move(reply));
      },
      [&](const std::vector<size_t>& values) {
        EXPECT_TRUE(home().inside());
        ASSERT_EQ(values.size(), lanes.size());
        for (size_t i = 0; i < values.size(); ++i) EXPECT_EQ(values[i], i);
        done = true;
      });
  EXPECT_TRUE(wait_for(done));
}

TEST_F(IoHelpersTest, AFanOutOverNoLanesFinishes) {
  bool done = false;
  io::fan_out(
      home(), {}, [](size_t /*i*/, io::Task finished) { finished(); }, [&] { done = true; });
  EXPECT_TRUE(wait_for(done));
}

}  // namespace
}  // namespace moldau::sim
