#include "api/cluster/voting.h"

#include "api/test_bench.h"
#include "metadata/topic_names.h"
#include "protocol/messages/begin_quorum_epoch.h"
#include "protocol/messages/end_quorum_epoch.h"
#include "protocol/messages/update_raft_voter.h"
#include "protocol/messages/vote.h"

namespace moldau::api::testing {
namespace {

using protocol::BeginQuorumEpochRequest;
using protocol::EndQuorumEpochRequest;
using protocol::VoteRequest;

template <class Request>
Request about_the_log() {
  Request request;
  request.cluster_id = "cluster";
  auto& topic = request.topics.emplace_back();
  topic.topic_name = kClusterMetadataTopic;
  topic.partitions.emplace_back();
  return request;
}

class VotingTest : public ::testing::Test {
 protected:
  VotingTest() {
    bench.voting.says.leader = {BrokerId(7), LeaderEpoch(3), {{"", {"leader", 9093}}}};
    bench.voting.says.granted = true;
  }
  TestBench bench{protocol::ListenerKind::kController};
};

TEST_F(VotingTest, a_vote_carries_all_that_each_version_has) {
  for (int16_t version = 0; version <= 2; ++version) {
    auto request = about_the_log<VoteRequest>();
    request.voter_id = version < 1 ? -1 : 1;
    auto& partition = request.topics[0].partitions[0];
    partition.replica_id = 2;
    partition.replica_epoch = 9;
    partition.last_offset = 80;
    partition.last_offset_epoch = 8;
    if (version >= 1) partition.replica_directory_id = {5, 5}, partition.voter_directory_id = {6, 6};
    partition.pre_vote = version >= 2;
    const auto response = bench.ask(request, version);
    const ports::VoteQuestion& asked = bench.voting.questions.back();
    EXPECT_EQ(asked.candidate.id, BrokerId(2));
    EXPECT_EQ(asked.epoch, LeaderEpoch(9));
    EXPECT_EQ(asked.log_end, (OffsetAndEpoch{Offset(80), LeaderEpoch(8)}));
    EXPECT_EQ(asked.pre_vote, version >= 2);
    EXPECT_EQ(asked.voter.id, BrokerId(version < 1 ? -1 : 1));
    EXPECT_EQ(asked.voter.directory_id, version < 1 ? Uuid() : (Uuid{6, 6}));
    const auto& answer = response.topics.at(0).partitions.at(0);
    EXPECT_TRUE(answer.vote_granted);
    EXPECT_EQ(answer.leader_id, 7);
    EXPECT_EQ(answer.leader_epoch, 3);
    EXPECT_EQ(response.node_endpoints.size(), version < 1 ? 0u : 1u);
  }
}

TEST_F(VotingTest, the_leader_of_a_new_epoch_says_where_it_is) {
  auto request = about_the_log<BeginQuorumEpochRequest>();
  request.topics[0].partitions[0].leader_id = 2;
  request.topics[0].partitions[0].leader_epoch = 4;
  request.leader_endpoints.push_back({"CONTROLLER", "host", 9});
  EXPECT_EQ(bench.ask(request, 1).topics.at(0).partitions.at(0).error_code, 0);
  const ports::EpochBegin& begun = bench.voting.begins.back();
  EXPECT_EQ(begun.leader.id, BrokerId(2));
  EXPECT_EQ(begun.leader.epoch, LeaderEpoch(4));
  ASSERT_EQ(begun.leader.endpoints.size(), 1u);
  EXPECT_EQ(begun.leader.endpoints[0].at, (io::Endpoint{"host", 9}));
}

TEST_F(VotingTest, successors_come_in_either_form) {
  for (int16_t version = 0; version <= 1; ++version) {
    auto request = about_the_log<EndQuorumEpochRequest>();
    auto& partition = request.topics[0].partitions[0];
    partition.leader_id = 2;
    if (version == 0)
      partition.preferred_successors = {3, 1};
    else
      partition.preferred_candidates = {{3, {5, 5}}, {1, {6, 6}}};
    bench.ask(request, version);
    const auto& successors = bench.voting.ends.back().successors;
    ASSERT_EQ(successors.size(), 2u);
    EXPECT_EQ(successors[0].id, BrokerId(3));
    EXPECT_EQ(successors[1].id, BrokerId(1));
  }
}

TEST_F(VotingTest, a_voter_says_how_it_is_reached) {
  protocol::UpdateRaftVoterRequest request;
  request.cluster_id = "cluster";
  request.current_leader_epoch = 3;
  request.voter_id = 2;
  request.voter_directory_id = {5, 5};
  request.listeners.push_back({bench.client->listener, "host", 9});
  EXPECT_EQ(bench.ask(request, 0).current_leader.host, "leader");
  EXPECT_EQ(bench.voting.updates.at(0).voter.id, BrokerId(2));
  EXPECT_EQ(bench.voting.updates.at(0).leader_epoch, LeaderEpoch(3));
  std::vector<protocol::UpdateRaftVoterRequest> wrong(4, request);
  wrong[0].voter_directory_id = {};
  wrong[1].listeners.clear();
  wrong[2].kraft_version_feature.max_supported_version = -1;
  wrong[3].voter_id = -1;
  for (const auto& w : wrong)
    EXPECT_EQ(bench.ask(w, 0).error_code, static_cast<int16_t>(ErrorCode::kInvalidRequest));
  EXPECT_EQ(bench.voting.updates.size(), 1u);
}

TEST_F(VotingTest, S43_the_quorum_hears_which_cluster_the_sender_is_in) {
  auto request = about_the_log<VoteRequest>();
  request.cluster_id = std::nullopt;
  bench.client->client_software = "apache-kafka-java";
  EXPECT_TRUE(bench.ask(request, 2).topics.at(0).partitions.at(0).vote_granted);
  EXPECT_FALSE(bench.voting.questions.back().cluster.cluster_id);
  EXPECT_FALSE(bench.voting.questions.back().cluster.of_moldau);
  request.cluster_id = "cluster";
  bench.client->client_software = "moldau";
  bench.ask(request, 2);
  EXPECT_EQ(bench.voting.questions.back().cluster.cluster_id, "cluster");
  EXPECT_TRUE(bench.voting.questions.back().cluster.of_moldau);
}

TEST_F(VotingTest, of_another_cluster_the_whole_request_is_refused) {
  bench.voting.says.error = ErrorCode::kInconsistentClusterId;
  const auto refused = static_cast<int16_t>(ErrorCode::kInconsistentClusterId);
  const auto vote = bench.ask(about_the_log<VoteRequest>(), 2);
  EXPECT_EQ(vote.error_code, refused);
  EXPECT_TRUE(vote.topics.empty());
  EXPECT_EQ(bench.ask(about_the_log<BeginQuorumEpochRequest>(), 1).error_code, refused);
  EXPECT_EQ(bench.ask(about_the_log<EndQuorumEpochRequest>(), 1).error_code, refused);
}

TEST_F(VotingTest, what_isnt_about_the_metadata_log_is_refused) {
  auto other_topic = about_the_log<VoteRequest>();
  other_topic.topics[0].topic_name = "t";
  EXPECT_EQ(bench.ask(other_topic, 2).error_code, static_cast<int16_t>(ErrorCode::kInvalidRequest));
  auto two = about_the_log<VoteRequest>();
  two.topics[0].partitions.emplace_back();
  EXPECT_EQ(bench.ask(two, 2).error_code, static_cast<int16_t>(ErrorCode::kInvalidRequest));
  EXPECT_TRUE(bench.voting.questions.empty());
}

}  // namespace
}  // namespace moldau::api::testing
