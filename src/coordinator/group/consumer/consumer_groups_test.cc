// What the recorded comparisons with Kafka cannot show: time, failed appends, stored bytes and limits.
#include <fmt/format.h>

#include "base/java_regex.h"
#include "coordinator/group/consumer/testdata/shard_bench.h"
#include "coordinator/group/group_sample.h"
#include "protocol/coordinator/consumer_group_current_member_assignment.h"

namespace moldau::consumer::test {
namespace {

using Bench = ShardBench;

Assignment assigned(const HeartbeatResponse& response) {
  return flattened(response.assignment.value().topic_partitions);
}

// The type of each record from `first` on; negative for a tombstone.
std::vector<int> record_types(const Bench& bench, size_t first) {
  std::vector<int> out;
  for (size_t i = first; i < bench.log.size(); ++i)
    out.push_back(static_cast<uint8_t>(bench.log[i].key[1]) * (bench.log[i].value ? 1 : -1));
  return out;
}

HeartbeatRequest with_regex(std::string_view member, std::string_view regex) {
  HeartbeatRequest request = Bench::joining(member, {});
  request.subscribed_topic_regex = regex;
  return request;
}

void commit_offset(Bench& bench, std::string_view member, int32_t epoch, std::string_view topic) {
  protocol::OffsetCommitRequest request{
      .group_id = "g", .generation_id_or_member_epoch = epoch, .member_id = member};
  request.topics.push_back({topic, bench.image().topic(topic)->id, {{0, 5}}});
  bench.perform(bench.shard().commit(request, {"c", "/h", 9}, bench.now()).effects);
}

TEST(MetadataHash, IsKafkas) {  // the numbers are those of hash4j 0.22 for Kafka's layout
  Bench bench;
  bench.add(protocol::RegisterBrokerRecord{.broker_id = 1, .rack = "wést"}, 3);
  bench.add(protocol::RegisterBrokerRecord{.broker_id = 2, .rack = std::nullopt}, 3);
  bench.add(protocol::RegisterBrokerRecord{.broker_id = 3, .rack = "east"}, 3);
  bench.topic("a", 40, {1, 2, 3});
  EXPECT_EQ(topic_hash(*bench.image().topic("a"), bench.image()), -3266353106738208827);
  bench.heartbeat(Bench::joining("m", {"a", "absent"}));
  EXPECT_EQ(bench.group()->metadata_hash(), -460583742717943152);
}

TEST(ConsumerGroups, RemoveAMemberAfterItsGroupsSessionTimeoutAndRetryAFailedRemoval) {
  Bench bench;
  bench.add(protocol::ConfigRecord{32, "g", "consumer.session.timeout.ms", "50000"}, 0);
  bench.topic("a", 2);
  bench.heartbeat(Bench::joining("m", {"a"}));
  bench.wait_ms(49'999);
  const size_t before = bench.log.size();
  bench.fail_next_append = true;
  bench.wait_ms(1);
  EXPECT_EQ(bench.group()->size(), 1u);
  bench.wait_ms(1000);
  EXPECT_EQ(bench.group()->state(), State::kEmpty);
  EXPECT_EQ(record_types(bench, before), (std::vector{-8, -7, -5, 3, 6}));
  EXPECT_EQ(
      bench.events,
      (std::vector<std::string>{
          R"(group "g" started a rebalance to epoch 2: member "m" (client "c" at h) joined)",
          R"(group "g" completed a rebalance: epoch 2 has 1 member, assignor "uniform")",
          R"(group "g" started a rebalance to epoch 3: member "m" (client "c" at h) sent no heartbeat within its session timeout of 50000 ms)",
          R"(group "g" completed a rebalance: epoch 3 has 0 members)"}));
}

TEST(ConsumerGroups, RemoveAMemberThatKeepsItsPartitionsAlsoAfterAReload) {
  Bench bench;
  bench.topic("a", 2);
  const Assignment both = assigned(bench.heartbeat(Bench::joining("m", {"a"})));
  EXPECT_EQ(bench.heartbeat(Bench::joining("n", {"a"})).member_epoch, 2);  // within the assignment interval
  EXPECT_EQ(bench.group()->state(), State::kAssigning);
  bench.wait_ms(1000);
  EXPECT_EQ(assigned(bench.heartbeat(Bench::owning("m", 2, both))).size(), 1u);
  bench.reload();
  bench.wait_ms(19'999);
  EXPECT_EQ(bench.heartbeat(Bench::owning("m", 2, both)).error_code, 0);
  EXPECT_FALSE(bench.heartbeat(Bench::owning("n", 2, {})).assignment);
  bench.wait_ms(1);
  EXPECT_FALSE(bench.group()->member("m"));
  EXPECT_EQ(assigned(bench.heartbeat(Bench::owning("n", 3, {}))), both);
}

TEST(ConsumerGroups, UseTheUpperBoundIfTheBoundsContradictEachOther) {
  GroupOptions options;
  options.consumer.heartbeat_interval = {5000, 9000, 7000};
  Bench bench(options);
  bench.add(protocol::ConfigRecord{32, "g", "consumer.heartbeat.interval.ms", "6000"}, 0);
  bench.topic("a", 1);
  EXPECT_EQ(bench.heartbeat(Bench::joining("m", {"a"})).heartbeat_interval_ms, 7000);
}

TEST(ConsumerGroups, WriteNothingWhileNothingChanges) {
  Bench bench;
  bench.topic("a", 2);
  const Assignment both = assigned(bench.heartbeat(Bench::joining("m", {"a"})));
  const size_t before = bench.log.size();
  bench.topic("other", 1);
  bench.reload();
  EXPECT_FALSE(bench.heartbeat(Bench::owning("m", 2, both)).assignment);
  EXPECT_EQ(bench.log.size(), before);
}

TEST(ConsumerGroups, TakeOverTheRecordsOfKafka40) {
  Bench bench;
  const Uuid id = bench.topic("a", 1);
  const MemberMetadata metadata{.client_id = "c", .client_host = "/h", .topics = {"a"}};
  const Assignment target{{id, PartitionId(0)}};
  protocol::Encoder without_assignment_epochs(64);
  protocol::encode_framed(protocol::ConsumerGroupCurrentMemberAssignmentValue{4, 3, 0, {{id, {0}}}, {}}, 0,
                          without_assignment_epochs);
  bench.log = {
      metadata_record("g", "m", &metadata),
      {partition_metadata_tombstone("g").key, std::string("\0\0\1\0", 4)},
      epoch_record("g", 4, 0),
      target_record("g", "m", &target),
      assignment_epoch_record("g", 4, 0),
      {current_record("g", "m", nullptr).key, std::string(as_text(without_assignment_epochs.view()))}};
  bench.reload();
  EXPECT_EQ(bench.group()->member("m")->current->assigned.at(0).epoch, 4);
  EXPECT_EQ(bench.heartbeat(Bench::owning("m", 4, target)).member_epoch, 5);
  EXPECT_EQ(record_types(bench, 6), (std::vector{3, -4, 6, 8}));
}

GroupOptions short_retention() {
  GroupOptions options;
  options.offsets.retention_ms = 10'000;
  options.offsets.check_interval = std::chrono::seconds(5);
  return options;
}

TEST(ConsumerGroups, AcceptAStaticMembersRepeatedJoin) {
  Bench bench;
  bench.topic("a", 2);
  HeartbeatRequest request = Bench::joining("m", {"a"});
  request.instance_id = "i";
  const HeartbeatResponse first = bench.heartbeat(request);
  bench.reload();
  const HeartbeatResponse second = bench.heartbeat(request);
  ASSERT_EQ(second.member_epoch, first.member_epoch);
  EXPECT_EQ(assigned(second), assigned(first));
  request.member_id = "n";
  EXPECT_EQ(bench.heartbeat(request).error_code, static_cast<int16_t>(ErrorCode::kUnreleasedInstanceId));
}

TEST(ConsumerGroups, StartTheRetentionWhenATopicLosesItsLastSubscriber) {
  Bench bench(short_retention());
  bench.topic("a", 1);
  bench.heartbeat(Bench::joining("m", {"a"}));
  commit_offset(bench, "m", 2, "a");
  bench.wait_ms(20'000);
  bench.heartbeat(Bench::joining("n", {"b"}));
  bench.heartbeat(Bench::owning("m", kLeaveEpoch, {}));
  bench.wait_ms(10'000);
  EXPECT_EQ(bench.shard().offsets().size(), 1u);
  bench.heartbeat(Bench::joining("o", {"b"}));  // another rebalance does not postpone the expiry
  bench.wait_ms(5000);
  EXPECT_EQ(bench.shard().offsets().size(), 0u);
}

TEST(ConsumerGroups, ExpireOnlyOffsetsOfUnsubscribedTopicsAndThenTheEmptyGroup) {
  Bench bench(short_retention());
  bench.topic("a", 1);
  bench.topic("b", 1);
  bench.heartbeat(Bench::joining("m", {"a"}));
  commit_offset(bench, "m", 2, "a");
  commit_offset(bench, "m", 2, "b");
  bench.shard().set_expiry_paused(true);
  bench.wait_ms(20'000);
  EXPECT_EQ(bench.shard().offsets().size(), 2u);
  bench.shard().set_expiry_paused(false);
  bench.wait_ms(20'000);
  const GroupSamples samples = sample_groups(bench.shard(), "", 10);
  EXPECT_EQ(samples.groups.at(0).members, 1);
  ASSERT_EQ(samples.groups[0].topics.size(), 1u);
  EXPECT_EQ(samples.groups[0].topics[0].name, "a");
  bench.heartbeat(Bench::owning("m", kLeaveEpoch, {}));
  for (int check = 0; check < 2;
       ++check) {  // the first one starts the retention, and loads do not restart it
    bench.wait_ms(5000);
    bench.reload();
    EXPECT_EQ(bench.shard().offsets().size(), 1u);
  }
  const size_t before = bench.log.size();
  bench.wait_ms(5000);
  EXPECT_EQ(record_types(bench, before), (std::vector{-1, -6, -4, -3}));
  EXPECT_FALSE(bench.shard().groups().find("g"));
}

TEST(RegularExpressions, FollowNewTopicsAndLoseTheirRecordWithTheLastSubscriber) {
  Bench bench;
  bench.topic("orders-1", 1);
  bench.topic("old-orders-1", 1);
  EXPECT_EQ(bench.heartbeat(with_regex("m", "orders-.*")).member_epoch, 1);
  bench.wait_ms(1000);
  EXPECT_EQ(bench.group()->resolved("orders-.*")->topics, TopicNames{"orders-1"});
  bench.topic("orders-2", 1);
  const Assignment first = assigned(bench.heartbeat(Bench::owning("m", 1, {})));
  bench.wait_ms(1000);
  EXPECT_EQ(assigned(bench.heartbeat(Bench::owning("m", 2, first))).size(), 2u);
  const size_t before = bench.log.size();
  bench.heartbeat(Bench::owning("m", kLeaveEpoch, {}));
  EXPECT_EQ(record_types(bench, before), (std::vector{-8, -7, -5, -16, 3, 6}));
}

TEST(RegularExpressions, HaveABoundedCost) {
  std::string large;
  for (int i = 0; i < 30; ++i) large += "[a-z]{1000}";
  EXPECT_EQ(check_regex(large).error().code, ErrorCode::kInvalidRegularExpression);
  const auto repeated = [](std::string_view part, int count) {
    std::string text;
    for (int i = 0; i < count; ++i) text += part;
    return text;
  };
  // These compile to few enough instructions, but slowly.
  EXPECT_FALSE(check_regex(repeated("\\pL|", 100)));
  EXPECT_FALSE(check_regex(repeated("a?", 5000)));
  EXPECT_FALSE(check_regex("(a?a?a?a?a?){1000}"));
  EXPECT_TRUE(check_regex(repeated("t-[0-9]{4}.*|", 500) + "\\pL+(-x){1,3}"));
  EXPECT_EQ(check_regex("(?=a)").error().code, ErrorCode::kInvalidRegularExpression);

  Bench bench;
  for (int i = 0; i < 300; ++i) bench.topic(fmt::format("topic-{}", i), 1);
  constexpr std::string_view kCostly = "topic-.*|[a-z]{1000}[0-9]{1000}";
  bench.heartbeat(with_regex("m", kCostly));
  bench.heartbeat(with_regex("n", "topic-1"));
  bench.wait_ms(1);
  EXPECT_FALSE(bench.group()->resolved(kCostly));
  EXPECT_TRUE(bench.group()->resolved("topic-1"));
  bench.wait_ms(100);
  EXPECT_EQ(bench.group()->resolved(kCostly)->topics.size(), 300u);
}

TEST(Conversion, ChangesNothingIfItsRecordsAreRefused) {
  Bench bench;
  bench.topic("a", 2);
  bench.heartbeat(Bench::joining("m", {"a"}));
  bench.heartbeat(Bench::owning("m", kLeaveEpoch, {}));
  bench.fail_next_append = true;
  EXPECT_EQ(bench.joins.at(bench.classic_join("", {"a"})).error, ErrorCode::kCoordinatorNotAvailable);
  EXPECT_TRUE(bench.group());

  const CallId waiting = bench.classic_join("", {"a"});
  EXPECT_FALSE(bench.group());
  bench.fail_next_append = true;
  EXPECT_NE(bench.heartbeat(Bench::joining("m", {"a"})).error_code, 0);
  EXPECT_EQ(bench.joins.at(waiting).error, ErrorCode::kRebalanceInProgress);
  EXPECT_FALSE(bench.group());
  EXPECT_EQ(bench.shard().groups().find<ClassicGroup>("g")->size(), 1u);
}

TEST(Conversion, RebalancesEvenIfTheCoordinatorMovesRightAfterADowngrade) {
  Bench bench;
  bench.topic("a", 2);
  bench.heartbeat(Bench::joining("m", {"a"}));
  bench.wait_ms(1000);
  const JoinResult joined = bench.joins.at(bench.classic_join("", {"a"}));
  bench.heartbeat(Bench::owning("m", kLeaveEpoch, {}));
  EXPECT_EQ(bench.shard().groups().find<ClassicGroup>("g")->size(), 1u);
  bench.reload();
  bench.wait_ms(20'000);
  EXPECT_EQ(bench.classic_heartbeat(joined.member_id, joined.generation), ErrorCode::kNone);
  bench.wait_ms(10'000);
  EXPECT_EQ(bench.classic_heartbeat(joined.member_id, joined.generation), ErrorCode::kRebalanceInProgress);
}

TEST(Conversion, RemovesDepartingMembersEvenIfTheDowngradeIsTooLarge) {
  Bench bench;
  bench.append_error = ErrorCode::kMessageTooLarge;
  bench.topic("a", 2);
  bench.heartbeat(Bench::joining("m", {"a"}));
  bench.classic_join("", {"a"});  // it sends no SyncGroup
  const JoinResult alive = bench.joins.at(bench.classic_join("", {"a"}));
  bench.classic_sync(alive.member_id, alive.generation);

  bench.fail_next_append = true;
  EXPECT_EQ(bench.heartbeat(Bench::owning("m", kLeaveEpoch, {})).error_code, 0);
  ASSERT_TRUE(bench.group());
  EXPECT_FALSE(bench.group()->member("m"));

  bench.fail_next_append = true;
  bench.wait_ms(20'000);
  ASSERT_TRUE(bench.group());
  EXPECT_EQ(bench.group()->size(), 1u);
  EXPECT_EQ(bench.classic_heartbeat(alive.member_id, alive.generation), ErrorCode::kNone);
  bench.wait_ms(1);
  const int32_t generation = bench.joins.at(bench.classic_join(alive.member_id, {"a"})).generation;
  EXPECT_EQ(bench.syncs.at(bench.classic_sync(alive.member_id, generation)).assignment.size(), 2u);
}

TEST(Conversion, TakesAMemberWithTheLongestInstanceId) {
  Bench bench;
  bench.classic_join("", {"a"}, std::string(protocol::kMaxStringBytes, 'i'));
  EXPECT_EQ(bench.heartbeat(Bench::joining("m", {"a"})).error_code, 0);
}

TEST(Conversion, FollowsTheMigrationPolicy) {
  GroupOptions options;
  options.consumer.upgrade = options.consumer.downgrade = false;
  Bench classic_first(options);
  classic_first.classic_join("", {"a"});
  EXPECT_EQ(classic_first.heartbeat(Bench::joining("m", {"a"})).error_code,
            static_cast<int16_t>(ErrorCode::kGroupIdNotFound));
  Bench consumer_first(options);
  consumer_first.heartbeat(Bench::joining("m", {"a"}));
  EXPECT_EQ(consumer_first.joins.at(consumer_first.classic_join("", {"a"})).error,
            ErrorCode::kInconsistentGroupProtocol);

  // Without a downgrade, the classic member still gets the partitions of the one that left.
  options.consumer.upgrade = true;
  Bench bench(options);
  bench.topic("a", 2);
  bench.heartbeat(Bench::joining("m", {"a"}));
  const JoinResult joined = bench.joins.at(bench.classic_join("", {"a"}));
  bench.heartbeat(Bench::owning("m", kLeaveEpoch, {}));
  bench.wait_ms(1000);
  EXPECT_EQ(bench.classic_heartbeat(joined.member_id, joined.generation), ErrorCode::kNone);
  bench.wait_ms(1);
  EXPECT_EQ(bench.classic_heartbeat(joined.member_id, joined.generation), ErrorCode::kRebalanceInProgress);
  const int32_t generation = bench.joins.at(bench.classic_join(joined.member_id, {"a"})).generation;
  EXPECT_EQ(bench.syncs.at(bench.classic_sync(joined.member_id, generation)).assignment.size(), 2u);
}

TEST(JavaRegex, NamedGroupsAreRewrittenAndLiteralsAreNot) {
  EXPECT_TRUE(check_regex("orders-(?<region>.*)"));
  EXPECT_EQ(to_re2_syntax(R"([a](?<b>\Q[\E\\(?<c>d)))"), R"([a](?P<b>\Q[\E\\(?P<c>d)))");
  for (const char* same :
       {"(?P<a>b)", "(?<=a)(?<!b)", "\\(?<a>", "[(?<]", "[^](?<]", "[[:digit:](?<]", "\\Q(?<a>", "[^", "\\"})
    EXPECT_EQ(to_re2_syntax(same), same);
}

}  // namespace
}  // namespace moldau::consumer::test
