#include "console/api/partition_changes.h"

#include <gtest/gtest.h>

namespace moldau::console {
namespace {

std::string moves_error(const std::string& moves) {
  const json::Value body = json::parse(R"({"moves":)" + moves + "}").value();
  const auto targets = parse_new_reassignments(Fields::of(body, {"moves"}).value());
  return targets ? "accepted" : targets.error().message;
}

TEST(PartitionChanges, MovesNeedDistinctPartitionsAndBrokers) {
  EXPECT_EQ(moves_error(R"([{"topic":"t","partition":0,"replicas":[0,2]}])"), "accepted");
  EXPECT_EQ(moves_error("[]"), "moves must name at least one partition.");
  EXPECT_EQ(moves_error(R"([{"topic":"t","partition":0,"replicas":[]}])"),
            "t-0: replicas must name at least one broker.");
  EXPECT_EQ(moves_error(R"([{"topic":"t","partition":0,"replicas":[1,2,1]}])"),
            "t-0: replicas names broker 1 twice.");
  EXPECT_EQ(moves_error(R"([{"topic":"t","partition":0,"replicas":[1,-1]}])"),
            "t-0: replicas has a negative id. Replace each placeholder with a broker's id.");
  EXPECT_EQ(moves_error(
                R"([{"topic":"t","partition":3,"replicas":[1]},{"topic":"t","partition":3,"replicas":[2]}])"),
            "t-3 is listed twice.");
}

TEST(PartitionChanges, PartlyFailedCommitNamesTheChangedPartitions) {
  std::map<client::TopicPartitionName, ErrorCode> results;
  for (const int32_t index : {0, 1, 2, 4}) results[{"a", index}] = ErrorCode::kNone;
  EXPECT_TRUE(commit_outcome(results));
  results[{"a", 5}] = ErrorCode::kUnknownTopicOrPartition;
  results[{"b", 6}] = ErrorCode::kRequestTimedOut;
  EXPECT_EQ(commit_outcome(results).error().message,
            "Changed: a-0 to a-2, a-4. Not changed: a-5 (no such partition). Not confirmed: b-6 "
            "(REQUEST_TIMED_OUT).");
}

TEST(PartitionChanges, CommitMessageIsBounded) {
  std::map<client::TopicPartitionName, ErrorCode> results;
  for (int32_t index = 0; index < 1000; ++index)
    results[{"a", 2 * index}] = ErrorCode::kTopicAuthorizationFailed;
  EXPECT_TRUE(
      commit_outcome(results).error().message.ends_with("a-38 and 980 more (you may not read the topic)."));
}

TEST(PartitionChanges, CommitAfterAMemberJoinedIsNonEmptyGroup) {
  EXPECT_EQ(commit_outcome({{{"a", 0}, ErrorCode::kUnknownMemberId}}).error().code,
            ErrorCode::kNonEmptyGroup);
}

TEST(PartitionChanges, ReassignmentsFailOnlyIfAllAreRefused) {
  std::vector<client::ReassignmentAnswer> results(2, {ErrorCode::kInvalidReplicaAssignment, "t-0: no."});
  EXPECT_EQ(reassignment_outcome(results).error().message, "All 2 partitions were refused. t-0: no.");
  results.emplace_back();
  EXPECT_EQ(json::serialize(reassignment_outcome(results).value().to_json()), R"(["t-0: no."])");
}

}  // namespace
}  // namespace moldau::console
