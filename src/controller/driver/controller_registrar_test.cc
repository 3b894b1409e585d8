#include "controller/driver/controller_registrar.h"

#include <gtest/gtest.h>

#include "api/test_ports.h"
#include "api/test_runtime.h"
#include "protocol/metadata/feature_level_record.h"
#include "protocol/metadata/register_controller_record.h"
#include "protocol/metadata/unregister_controller_record.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;

constexpr LeaderAndEpoch kAnother{BrokerId(2), LeaderEpoch(1)};

struct RegistrarTest : ::testing::Test {
  RegistrarTest() {
    options.node_id = BrokerId(1);
    options.incarnation = {7, 7};
    options.listeners = {{"CONTROLLER", "h", 9093, 0}};
  }
  template <class Record>
  void record(const Record& record) {
    RecordBuffer records;
    records.add(record, 0);
    const RecordPosition at{offset, LeaderEpoch(1), 0};
    ++offset;
    ASSERT_TRUE(replay.replay(records[0], at));
    replay.advance(at);
    bool done = false;
    runtime.run_on(0, [&] { registrar.apply(replay.take(), [&] { done = true; }); });
    EXPECT_TRUE(done);
  }
  void level(int16_t level) {
    record(protocol::FeatureLevelRecord{.name = "metadata.version", .feature_level = level});
  }
  void registered(Uuid incarnation) {
    record(protocol::RegisterControllerRecord{.controller_id = 1, .incarnation_id = incarnation});
  }
  void led_by(const LeaderAndEpoch& leader) {
    runtime.run_on(0, [&] { registrar.on_leader_change(leader); });
  }
  size_t asked() {
    runtime.settle();
    return controller.controller_registrations.size();
  }

  api::testing::TestRuntime runtime{1};
  api::testing::TestController controller;
  ControllerOptions options;
  ControllerRegistrar registrar{runtime, controller, options};
  ImageReplay replay;
  Offset offset{0};
};

TEST_F(RegistrarTest, RegistersOnceWithWhoLeads) {
  level(33);
  EXPECT_EQ(asked(), 0u);
  led_by(kAnother);
  ASSERT_EQ(asked(), 1u);
  const auto& request = controller.controller_registrations[0].request.message;
  EXPECT_EQ(request.controller_id, 1);
  EXPECT_EQ(request.incarnation_id, (Uuid{7, 7}));
  EXPECT_EQ(request.listeners.at(0).host, "h");
  EXPECT_FALSE(request.features.empty());
  controller.controller_registrations[0].succeed({});
  level(33);
  registered({7, 7});
  EXPECT_EQ(asked(), 1u);
}

TEST_F(RegistrarTest, ALeaderKnowsItself) {
  level(33);
  led_by({BrokerId(1), LeaderEpoch(1)});
  EXPECT_EQ(asked(), 0u);
}

TEST_F(RegistrarTest, AMetadataVersionWithoutControllersIsWaitedFor) {
  level(7);
  led_by(kAnother);
  EXPECT_EQ(asked(), 0u);
  level(33);
  EXPECT_EQ(asked(), 1u);
}

TEST_F(RegistrarTest, AFailureIsTriedAgainLaterAndLater) {
  level(33);
  led_by(kAnother);
  for (const Duration pause : {100ms, 200ms, 400ms}) {
    const size_t before = asked();
    controller.controller_registrations.back().refuse(ErrorCode::kRequestTimedOut);
    EXPECT_EQ(asked(), before);
    runtime.advance(pause * 8 / 10 - 1ms);
    EXPECT_EQ(asked(), before);
    runtime.advance(pause * 4 / 10 + 1ms);  // the jitter
    ASSERT_EQ(asked(), before + 1);
  }
}

TEST_F(RegistrarTest, ARegistrationThatIsRemovedOrAnothersIsMadeAgain) {
  level(33);
  led_by(kAnother);
  ASSERT_EQ(asked(), 1u);
  controller.controller_registrations[0].succeed({});
  registered({7, 7});
  record(protocol::UnregisterControllerRecord{.controller_id = 1});
  ASSERT_EQ(asked(), 2u);
  controller.controller_registrations[1].succeed({});
  registered({8, 8});
  EXPECT_EQ(asked(), 3u);
}

TEST_F(RegistrarTest, ARegistrationThatIsReplacedBeforeItsResponseIsMadeAgain) {
  level(33);
  led_by(kAnother);
  registered({7, 7});
  registered({8, 8});
  ASSERT_EQ(asked(), 1u);
  controller.controller_registrations[0].succeed({});
  runtime.advance(6s);
  EXPECT_EQ(asked(), 2u);
}

}  // namespace
}  // namespace moldau
