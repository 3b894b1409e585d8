// Rules that the scenario files cannot express: topic ids, and options and timeouts at their extremes.
#include "coordinator/group/group_shard.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

constexpr Uuid kOldTopicId{1, 1};
constexpr Uuid kNewTopicId{2, 2};
const GroupClient kTestClient{"client", "/127.0.0.1", 9};

protocol::OffsetCommitRequest commit_of(const Uuid& topic_id, int32_t partition) {
  protocol::OffsetCommitRequest request;
  request.group_id = "g";
  request.topics.push_back(
      {.name = "t", .topic_id = topic_id, .partitions = {{.partition_index = partition}}});
  return request;
}

void replay_all(GroupShard& shard, const Effects& effects) {
  for (const GroupRecord& r : effects.records)
    ASSERT_TRUE(shard.replay(as_bytes(r.key), r.value_bytes(), Offset(0)));
}

TEST(GroupShard, DeletingATopicKeepsTheOffsetsOfItsSuccessor) {
  GroupShard shard({});
  replay_all(shard, shard.commit(commit_of(kOldTopicId, 0), kTestClient, {}).effects);
  replay_all(shard, shard.commit(commit_of(kNewTopicId, 1), kTestClient, {}).effects);
  replay_all(shard, shard.offset_manager().forget_topics(
                        [](std::string_view, const Uuid& id) { return id == kOldTopicId; }));
  EXPECT_EQ(shard.offsets().find("g", "t", 0), nullptr);
  EXPECT_NE(shard.offsets().find("g", "t", 1), nullptr);
}

TEST(GroupShard, AnOffsetAfterItsGroupsTombstoneCreatesTheGroupAgain) {
  GroupShard shard({});
  const Effects commit = shard.commit(commit_of(kOldTopicId, 0), kTestClient, {}).effects;
  replay_all(shard, commit);
  ASSERT_TRUE(shard.replay(as_bytes(group_tombstone("g").key), std::nullopt, Offset(1)));
  EXPECT_FALSE(shard.groups().find("g"));
  replay_all(shard, commit);
  EXPECT_TRUE(shard.groups().find("g"));
}

TEST(GroupShard, ACommitThatRacesWithTheDeletionOfItsTopicStoresNothing) {
  GroupShard shard({});
  const auto late = shard.commit(commit_of(kOldTopicId, 0), kTestClient, {}, {kOldTopicId});
  EXPECT_EQ(late.response.topics.at(0).partitions.at(0).error_code, 0);
  EXPECT_TRUE(late.effects.records.empty());
  EXPECT_EQ(shard.commit(commit_of(kNewTopicId, 0), kTestClient, {}, {kOldTopicId}).effects.records.size(),
            1u);
}

TEST(GroupShard, ANegativeMetadataLimitAllowsOnlyNull) {
  GroupShard shard({.offsets = {.metadata_max_length = -1}});
  auto request = commit_of(kOldTopicId, 0);
  const auto error = [&] {
    return static_cast<ErrorCode>(
        shard.commit(request, kTestClient, {}).response.topics.at(0).partitions.at(0).error_code);
  };
  request.topics[0].partitions[0].committed_metadata = "";
  EXPECT_EQ(error(), ErrorCode::kOffsetMetadataTooLarge);
  request.topics[0].partitions[0].committed_metadata.reset();
  EXPECT_EQ(error(), ErrorCode::kNone);
}

TEST(GroupShard, ASilentStaticMemberWithoutRebalanceTimeoutCausesNoBusyLoop) {
  GroupShard shard({.classic = {.initial_rebalance_delay_ms = 0}});
  protocol::JoinGroupRequest request;
  request.group_id = "g";
  request.session_timeout_ms = 60'000;
  request.rebalance_timeout_ms = 0;
  request.protocol_type = "other";
  request.protocols.push_back({.name = "p"});
  request.group_instance_id = "silent";
  shard.join(request, kTestClient, 1, {1, 1}, {});
  request.group_instance_id = "leaving";
  shard.join(request, kTestClient, 2, {2, 2}, {});
  while (shard.groups().find<ClassicGroup>("g")->is(GroupState::kPreparingRebalance)) shard.expire({});
  protocol::LeaveGroupRequest leave{.group_id = "g"};
  leave.members.push_back({.group_instance_id = "leaving"});
  shard.leave(leave, {});
  shard.expire({});
  ASSERT_TRUE(shard.groups().find<ClassicGroup>("g")->is(GroupState::kPreparingRebalance));
  EXPECT_GT(shard.next_deadline(), Instant{});
}

// A kind of group with one record, whose key is a type followed by the group's id. Its one member leaves at a deadline.
const GroupRecord kToyRecord{{0, 99, 'g'}, "value"};

struct ToyGroup final : Group {
  const std::string& id() const override { return name; }
  Listing listing() const override { return {"toy", is_empty() ? "Empty" : "Playing", ""}; }
  size_t size() const override { return members; }
  void add_tombstones(std::vector<GroupRecord>& out) const override { out.push_back({kToyRecord.key}); }
  Result<CommitPermit> permit_commit(const Committer& committer) const override {
    return committer.member_id == "player" ? Result<CommitPermit>() : fail(ErrorCode::kUnknownMemberId);
  }
  bool is_subscribed_to(std::string_view) const override { return !is_empty(); }
  std::optional<WallMs> unchanged_since(WallMs now) const override { return now; }

  std::string name = "g";
  size_t members = 1;
};

struct ToyKind final : GroupKind {
  explicit ToyKind(GroupMap& map) : groups(map) {}
  std::vector<protocol::GroupRecordType> record_types() const override {
    return {protocol::GroupRecordType{99}};
  }
  Status replay(protocol::GroupRecordType, Bytes, std::optional<Bytes> value) override {
    groups.remove("g");
    if (value) groups.put(std::make_unique<ToyGroup>());
    return {};
  }
  void loaded(Moment now, Effects&) override { deadline = now.now + from_ms(5); }
  std::optional<Instant> next_deadline() const override { return deadline; }
  Effects expire(Moment) override {
    deadline.reset();
    groups.find<ToyGroup>("g")->members = 0;
    return {};
  }

  GroupMap& groups;
  std::optional<Instant> deadline;
};

TEST(GroupShard, ANewKindOfGroupNeedsOneRegistration) {
  GroupShard shard({});
  shard.add_kind<ToyKind>();
  replay_all(shard, {{.records = {kToyRecord}}});
  shard.loaded({});
  EXPECT_EQ(shard.list({"playing"}, {"toy"}).response.size(), 1u);

  auto commit = commit_of(kOldTopicId, 0);
  EXPECT_TRUE(shard.commit(commit, kTestClient, {}).effects.records.empty());
  commit.member_id = "player";
  replay_all(shard, shard.commit(commit, kTestClient, {}).effects);
  EXPECT_EQ(shard.offsets().size(), 1u);

  // Members of other kinds cannot take over the id.
  const Effects join = shard.join({.group_id = "g", .session_timeout_ms = 10'000}, kTestClient, 1, {}, {});
  EXPECT_TRUE(join.records.empty());
  EXPECT_EQ(ErrorCode{join.joins.at(0).response.error_code}, ErrorCode::kInconsistentGroupProtocol);
  EXPECT_FALSE(shard.consumers().heartbeat({.group_id = "g", .member_id = "m"}, kTestClient, {}, {}));

  Effects removal;
  EXPECT_EQ(ErrorCode{shard.remove_group("g", removal).error_code}, ErrorCode::kNonEmptyGroup);
  ASSERT_EQ(shard.next_deadline(), Instant() + from_ms(5));
  shard.expire({*shard.next_deadline()});
  EXPECT_EQ(shard.remove_group("g", removal).error_code, 0);
  replay_all(shard, removal);
  EXPECT_TRUE(shard.list({}).response.empty());
  EXPECT_EQ(shard.offsets().size(), 0u);
}

}  // namespace
}  // namespace moldau
