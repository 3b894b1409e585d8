// Decisions that depend on the software that a registered node runs.
#include <gtest/gtest.h>

#include "controller/state/quorum_opt_in.h"
#include "controller/testdata/controller_requests.h"
#include "metadata/safety_version.h"

namespace moldau {
namespace {

class OtherReleases : public testing::Test {
 protected:
  template <class Record>
  void write(const Record& record, int16_t version) {
    OwnPlan plan;
    plan.records.add(record, version);
    ASSERT_TRUE(cluster_.apply(plan));
  }
  // Level 0: Apache Kafka.
  void register_broker(int32_t id, int16_t moldau_version) {
    protocol::RegisterBrokerRecord record{
        .broker_id = id, .broker_epoch = 1, .features = {{kKraftFeature, 0, 1}}};
    if (moldau_version > 0) record.features.push_back({kMoldauFeature, 0, moldau_version});
    record.log_dirs = {Uuid{9, static_cast<uint64_t>(id)}};
    write(record, 3);
  }

  test::FakeCluster cluster_;
};

TEST_F(OtherReleases, QuorumOptInNeedsEveryRegisteredNode) {
  const auto is_accepted = [this] {
    test::set_config(cluster_, "", kQuorumAcksOptIn, " True");
    return quorum_acks_opt_in(cluster_.image(), "t");
  };
  register_broker(1, 0);
  EXPECT_FALSE(is_accepted());
  register_broker(1, 3);
  EXPECT_FALSE(is_accepted());
  register_broker(1, kMoldauVersionWithSafety);
  protocol::RegisterControllerRecord controller{.controller_id = 7, .features = {{kMoldauFeature, 0, 3}}};
  write(controller, 0);
  EXPECT_FALSE(is_accepted());
  controller.features[0].max_supported_version = kMoldauVersionWithSafety;
  write(controller, 0);
  EXPECT_TRUE(is_accepted());
  EXPECT_FALSE(quorum_acks_opt_in(cluster_.image(), "__consumer_offsets"));
}

}  // namespace
}  // namespace moldau
