#include "coordinator/group/streams/testdata/streams_bench.h"

namespace moldau::streams::test {
namespace {

TEST(StreamsGroups, ATaskMovesOnlyAfterItsRevocation) {
  StreamsBench bench;
  StreamThread a{"a", "p"}, b{"b", "q"};
  EXPECT_EQ(bench.beat(a), "0 1 2 3");
  EXPECT_EQ(bench.beat(b), "");
  EXPECT_EQ(bench.beat(a), "0 1");
  EXPECT_EQ(bench.beat(b), "");
  EXPECT_EQ(bench.commit("a", 2, 3), ErrorCode::kNone);
  bench.beat(a);
  EXPECT_EQ(bench.beat(b), "2 3");
  EXPECT_EQ(bench.stored()->state(), State::kStable);
  EXPECT_EQ(bench.commit("a", 2, 0), ErrorCode::kNone);
  EXPECT_EQ(bench.commit("a", 2, 3), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(bench.commit("b", 2, 3), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(bench.commit("", -1, 3), ErrorCode::kUnknownMemberId);

  const size_t records = bench.log.size();
  bench.reload();
  bench.beat(a);
  EXPECT_EQ(bench.log.size(), records) << "a stable group writes nothing";
}

TEST(StreamsGroups, AMemberThatMissedTheLossOfTasksItHadNotStartedHearsOfItAgain) {
  StreamsBench bench;
  StreamThread a{"a", "p"}, b{"b", "q"};
  EXPECT_EQ(bench.beat(a), "0 1 2 3");
  a.tasks.erase(std::next(a.tasks.begin(), 2), a.tasks.end());
  bench.beat(b);
  for (int attempt = 0; attempt < 3; ++attempt) ASSERT_EQ(bench.send(a.request()), ErrorCode::kNone);
  EXPECT_EQ(bench.beat(b), "2 3");
  ASSERT_EQ(bench.send(a.request()), ErrorCode::kNone);
  EXPECT_TRUE(bench.last.response.active_tasks);
}

TEST(StreamsGroups, CopiesChangeTheirRoleInPlace) {
  StreamsBench bench(without_delays(1), 2);
  StreamThread a{"a", "p"}, b{"b", "q"};
  EXPECT_EQ(bench.beat(a), "0 1");
  EXPECT_EQ(bench.beat(b), "s0");
  EXPECT_EQ(bench.beat(a), "0 s1");
  bench.beat(a);
  EXPECT_EQ(bench.beat(b), "s0 1");
  bench.leave(a);
  EXPECT_EQ(bench.send(b.request()), ErrorCode::kNone);  // the response is lost
  EXPECT_EQ(bench.beat(b), "0 1");
}

TEST(StreamsGroups, ACopyThatIsReportedInItsEarlierRoleIsNotReleased) {
  StreamsBench bench(without_delays(1), 2);
  StreamThread a{"a", "p"}, b{"b", "q"}, sibling{"c", "p"};
  for (StreamThread* thread : {&a, &b, &a, &a, &b}) bench.beat(*thread);
  ASSERT_EQ(bench.beat(a), "0 s1");
  const Tasks before_promotion = a.tasks;
  bench.leave(b);
  ASSERT_EQ(bench.beat(a), "0 1");
  a.tasks = before_promotion;
  bench.beat(sibling);
  ASSERT_EQ(bench.beat(a), "0");
  EXPECT_EQ(bench.beat(sibling), "") << "its process has reported the standby task";
  bench.beat(a);
  EXPECT_EQ(bench.beat(sibling), "1");
}

TEST(StreamsGroups, TimeoutsSurviveALoadAndAFailedAppend) {
  StreamsBench bench;
  StreamThread a{"a", "p"}, b{"b", "q"};
  bench.beat(a);
  bench.beat(b);
  bench.beat(a);  // it never confirms the revocation
  bench.reload();
  bench.fail_next_append = true;
  bench.wait_ms(20'000);
  EXPECT_TRUE(bench.stored()->member("a"));
  bench.wait_ms(1'000);
  EXPECT_EQ(bench.send(a.request()), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(bench.beat(b), "0 1 2 3");
  bench.wait_ms(46'000);
  EXPECT_EQ(bench.stored()->state(), State::kEmpty);
  EXPECT_FALSE(bench.shard().streams_groups().next_deadline());
}

TEST(StreamsGroups, TheFirstAssignmentWaitsForMembersAndFollowsTheirState) {
  StreamsBench bench(GroupOptions(), 2);
  StreamThread a{"a", "p"}, b{"b", "q"};
  HeartbeatRequest join = a.request();
  join.task_offsets.emplace().push_back({"0", 1, 500});
  ASSERT_EQ(bench.send(join), ErrorCode::kNone);
  a.take(bench.last.response);
  EXPECT_EQ(bench.beat(b), "");
  EXPECT_TRUE(bench.has_status(StatusCode::kAssignmentDelayed));
  bench.wait_ms(3'000);
  EXPECT_EQ(bench.stored()->state(), State::kReconciling);
  EXPECT_EQ(bench.beat(a), "1");
  EXPECT_EQ(bench.beat(b), "0");
}

TEST(StreamsGroups, TasksRunOnlyWhileTheTopicsFit) {
  StreamsBench bench;
  StreamThread a{"a", "p"};
  bench.beat(a);
  for (const char* name : {"in", "log"}) {
    bench.delete_topic(name);
    bench.topic(name, 2);
  }
  EXPECT_EQ(bench.beat(a), "0 1");
  bench.topic("in", 3);
  EXPECT_EQ(bench.beat(a), "");
  EXPECT_TRUE(bench.has_status(StatusCode::kIncorrectlyPartitionedTopics));
  EXPECT_EQ(bench.stored()->state(), State::kNotReady);
  bench.delete_topic("log");
  bench.beat(a);
  ASSERT_EQ(bench.last.missing_topics.topics.size(), 1u);
  bench.topic("log", bench.last.missing_topics.topics[0].num_partitions);
  EXPECT_EQ(bench.beat(a), "0 1 2");
}

TEST(StreamsGroups, AStaticMemberReturnsWithoutARebalanceOrItsShutdown) {
  GroupOptions options = without_delays();
  options.streams.max_size = 1;
  StreamsBench bench(options);
  StreamThread a{"a", "p", "i"}, successor{"b", "p", "i"}, other{"c", "q"};
  bench.beat(a);
  EXPECT_EQ(bench.send(other.request()), ErrorCode::kGroupMaxSizeReached);
  EXPECT_EQ(bench.send(successor.request()), ErrorCode::kUnreleasedInstanceId);
  HeartbeatRequest fatal = a.request();
  fatal.shutdown_application = true;
  bench.send(fatal);
  bench.beat(a);
  EXPECT_TRUE(bench.has_status(StatusCode::kShutdownApplication));
  bench.leave(a, kStaticLeaveEpoch);
  EXPECT_EQ(bench.beat(successor), "0 1 2 3");
  EXPECT_EQ(successor.epoch, 2);
  EXPECT_FALSE(bench.has_status(StatusCode::kShutdownApplication));
  EXPECT_EQ(bench.send(a.request()), ErrorCode::kFencedInstanceId);
}

TEST(StreamsGroups, EndpointsAreSentWhenTheyChange) {
  StreamsBench bench(without_delays(), 1);
  StreamThread a{"a", "p"}, b{"b", "q"};
  bench.beat(a);
  bench.beat(b);
  bench.beat(a);
  EXPECT_EQ(bench.last.response.partitions_by_user_endpoint.value().size(), 2u);
  HeartbeatRequest request = a.request();
  request.endpoint_information_epoch = bench.last.response.endpoint_information_epoch;
  bench.reload();
  bench.send(request);
  EXPECT_FALSE(bench.last.response.partitions_by_user_endpoint);
  bench.leave(b);
  bench.send(request);
  EXPECT_EQ(bench.last.response.partitions_by_user_endpoint.value().size(), 1u);
}

TEST(StreamsGroups, OnlyEmptyGroupsConvertAndTheyKeepTheirOffsets) {
  StreamsBench bench;
  StreamThread a{"a", "p"}, b{"b", "q"};
  bench.commit("", -1, 0);
  bench.beat(a);
  EXPECT_EQ(bench.joins.at(bench.classic_join("", {"in"})).error, ErrorCode::kInconsistentGroupProtocol);
  EXPECT_TRUE(bench.replayed(bench.log.size(), false)->groups().find<StreamsGroup>("g"));
  bench.leave(a);
  bench.classic_join("", {"in"});
  EXPECT_EQ(bench.send(b.request()), ErrorCode::kGroupIdNotFound);
  const auto compacted = bench.replayed(bench.log.size());
  EXPECT_TRUE(compacted->groups().find<ClassicGroup>("g"));
  EXPECT_TRUE(compacted->offsets().find("g", "in", 0));
}

TEST(StreamsGroups, RetentionBeginsWhenTheGroupIsEmptyAndLeavesNoRecord) {
  GroupOptions options = without_delays();
  options.offsets.retention_ms = 10'000;
  options.offsets.check_interval = std::chrono::seconds(1);
  StreamsBench bench(options);
  StreamThread a{"a", "p"};
  bench.beat(a);
  bench.commit("a", a.epoch, 0);
  bench.wait_ms(30'000);
  bench.leave(a);
  bench.wait_ms(9'000);
  EXPECT_TRUE(bench.shard().offsets().find("g", "in", 0));
  bench.wait_ms(3'000);
  EXPECT_TRUE(bench.replayed(bench.log.size(), false)->groups().all().empty());
}

TEST(StreamsGroups, AnOversizedOrInvalidJoinWritesNothing) {
  StreamsBench bench;
  const StreamThread a{"a", "p"};
  const std::string long_text(30'000, 'x');
  using Sent = HeartbeatRequest::Subtopology;
  const std::vector<std::function<void(Sent&)>> mistakes = {
      [&](Sent& s) { s.subtopology_id = long_text; },
      [](Sent& s) { s.subtopology_id = "\xff"; },
      [](Sent& s) { s.source_topics.clear(); },
      [](Sent& s) { s.source_topics.assign(kMaxTopologyTopics, "in"); },
      [](Sent& s) { s.copartition_groups.push_back({.source_topics = {1}}); },
      [](Sent& s) {
        s.copartition_groups.push_back({.source_topics = std::vector<int16_t>(kMaxTopologyBytes / 2)});
      },
      [](Sent& s) { s.repartition_source_topics.push_back({"unwritten"}); },
      [](Sent& s) {
        s.repartition_source_topics.push_back({"huge", 2147483647});
      }};
  for (size_t i = 0; i < mistakes.size(); ++i) {
    HeartbeatRequest request = a.request();
    mistakes[i](request.topology->subtopologies[0]);
    EXPECT_EQ(bench.send(request), ErrorCode::kStreamsInvalidTopology) << i;
  }
  HeartbeatRequest request = a.request();
  request.client_tags.emplace().push_back({"zone", long_text});
  EXPECT_EQ(bench.send(request), ErrorCode::kInvalidRequest);
  EXPECT_TRUE(bench.log.empty());
  EXPECT_FALSE(bench.shard().streams_groups().next_deadline());
}

TEST(StreamsDescriptions, GroupsShareABudgetAndRequestsBackOff) {
  TopologyDescriptions descriptions;
  const Instant start(std::chrono::hours(1));
  const std::string name(30'000, 'n');
  DescriptionUpdate update{"g", "a"};
  update.topology_description.subtopologies.emplace_back().nodes.assign(20, {name, 1});
  EXPECT_TRUE(descriptions.store(update));
  EXPECT_TRUE(descriptions.store(update));
  EXPECT_FALSE(descriptions.request("g", start));
  update.group_id = "h";
  EXPECT_TRUE(descriptions.request("h", start));
  EXPECT_FALSE(descriptions.store(update));
  EXPECT_TRUE(descriptions.request("h", start + std::chrono::seconds(30)));
  EXPECT_FALSE(descriptions.request("h", start + std::chrono::seconds(60)));
  descriptions.forget("g");
  EXPECT_TRUE(descriptions.store(update));
}

}  // namespace
}  // namespace moldau::streams::test
