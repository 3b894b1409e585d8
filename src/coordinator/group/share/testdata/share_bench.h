// ShareBench: a shard with share groups. The test plays the share coordinators. The group's id is "g".
#pragma once
#include "coordinator/group/consumer/testdata/shard_bench.h"
#include "coordinator/group/share/share_kind.h"

namespace moldau::share_group::test {

class ShareBench {
 public:
  explicit ShareBench(const Options& options = {})
      : base({},
             [this, options](GroupShard& shard) { kinds_[&shard] = &shard.add_kind<ShareKind>(options); }) {
    base.add(protocol::FeatureLevelRecord{.name = "share.version", .feature_level = 1}, 0);
    base.publish();
  }

  ShareKind& kind() { return *kinds_.at(&base.shard()); }
  const ShareGroup* group() { return base.shard().groups().find<ShareGroup>("g"); }

  // Like a client, it remembers the member's epoch and partitions.
  ErrorCode heartbeat(const std::string& member, int32_t epoch,
                      std::optional<std::vector<std::string_view>> topics = {}) {
    auto outcome =
        kind().heartbeat({"g", member, epoch, std::nullopt, std::move(topics)}, {"c", "/h", 1}, base.now());
    const ErrorCode error = outcome ? base.perform(std::move(outcome->effects)) : outcome.error().code;
    if (error != ErrorCode::kNone) return error;
    epochs[member] = outcome->response.member_epoch;
    if (outcome->response.assignment)
      assigned[member] = membership::flattened(outcome->response.assignment->topic_partitions);
    return error;
  }
  ErrorCode join(const std::string& member, std::vector<std::string_view> topics) {
    return heartbeat(member, kJoinEpoch, std::move(topics));
  }
  // The member's partitions after its next heartbeat, a second later.
  size_t poll(const std::string& member) {
    base.wait_ms(1000);
    EXPECT_EQ(heartbeat(member, epochs[member]), ErrorCode::kNone);
    return assigned[member].size();
  }

  Result<StateChange> store(Result<PlannedChange> planned) {
    const ErrorCode error = planned ? base.perform(std::move(planned->effects)) : planned.error().code;
    if (error != ErrorCode::kNone) return fail(error);
    return planned->change;
  }
  // Without partitions if nothing is due.
  StateChange resume() {
    if (!kind().states().take_due(base.now().now)) return {};
    return store(kind().states().resume("g", base.now().now)).value_or(StateChange());
  }
  Result<StateChange> reset(std::string_view topic, int32_t partition, int64_t offset) {
    protocol::AlterShareGroupOffsetsResponse response;
    return store(kind().states().begin({"g", {{topic, {{partition, offset}}}}}, response, base.now().now));
  }
  Result<StateChange> delete_state() { return store(kind().states().begin_group_deletion("g")); }
  void finish(const StateChange& change, const ChangeResult& result = {}) {
    if (!change.partitions.empty()) base.perform(kind().states().finish("g", change, result, base.now().now));
  }
  ErrorCode delete_group() {
    Effects effects;
    const int16_t error = base.shard().remove_group("g", effects).error_code;
    return error != 0 ? static_cast<ErrorCode>(error) : base.perform(std::move(effects));
  }

 private:
  std::map<const GroupShard*, ShareKind*> kinds_;  // the constructor of `base` uses it

 public:
  consumer::test::ShardBench base;
  std::map<std::string, int32_t> epochs;
  std::map<std::string, Assignment> assigned;
};

}  // namespace moldau::share_group::test
