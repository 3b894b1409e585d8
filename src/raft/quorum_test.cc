#include "raft/quorum.h"

#include <gtest/gtest.h>

#include "raft/static_voters.h"

namespace moldau {
namespace {

using std::chrono::milliseconds;

const BrokerId kSelf{1};
const Instant kStart{std::chrono::seconds(100)};

VoterSet voters(int n) {
  std::vector<VoterNode> nodes;
  for (int i = 1; i <= n; ++i) nodes.push_back({{BrokerId(i), {}}, {{"C", "h", static_cast<uint16_t>(i)}}});
  return VoterSet(nodes);
}

Quorum restored(int n, std::optional<ElectionState> stored, OffsetAndEpoch log_end = {}) {
  return *Quorum::restore({.self = {kSelf, {}}, .voters = voters(n)}, stored, log_end, kStart);
}

QuorumOutput polled(Quorum& quorum, Instant now) {
  quorum.poll(now);
  return quorum.take();
}

TEST(QuorumTest, a_single_voter_leads_at_once_in_an_epoch_that_nobody_has_used) {
  struct Case {
    const char* what;
    std::optional<ElectionState> stored;
    OffsetAndEpoch log_end;
    int32_t epoch;
  };
  const Case cases[] = {
      {"new directory", std::nullopt, {}, 1},
      {"after a stop",
       ElectionState{.epoch = LeaderEpoch(4), .leader = kSelf},
       {Offset(9), LeaderEpoch(4)},
       5},
      {"stood, but wrote nothing",
       ElectionState{.epoch = LeaderEpoch(6), .voted_for = kSelf},
       {Offset(9), LeaderEpoch(4)},
       7},
      {"quorum-state lost", std::nullopt, {Offset(9), LeaderEpoch(4)}, 5},
  };
  for (const Case& c : cases) {
    Quorum quorum = restored(1, c.stored, c.log_end);
    const QuorumOutput out = polled(quorum, kStart);
    ASSERT_TRUE(out.persist && out.append) << c.what;
    EXPECT_EQ(out.persist->epoch, LeaderEpoch(c.epoch)) << c.what;
    EXPECT_EQ(out.append->epoch, out.persist->epoch) << c.what;
    EXPECT_FALSE(out.committed) << c.what << ": nothing of it is durable yet";
    EXPECT_EQ(quorum.leader().leader, kSelf) << c.what;
    EXPECT_EQ(quorum.next(kStart), Instant::max()) << c.what << ": it waits for nobody";
  }
}

TEST(QuorumTest, FollowsASecondLeaderOfAnEpochOnlyWithoutRecordsOfTheFirst) {
  const LeaderEpoch epoch(5);
  for (const LeaderEpoch last : {LeaderEpoch(4), epoch}) {
    Quorum quorum = restored(3, ElectionState{.epoch = epoch, .leader = BrokerId(2)}, {Offset(9), last});
    ASSERT_TRUE(quorum.fetch_target(kStart));
    quorum.on_fetch_answer(ErrorCode::kNotLeaderOrFollower, {BrokerId(3), epoch}, {}, epoch, kStart);
    EXPECT_EQ(quorum.leader().leader, BrokerId(last == epoch ? 2 : 3));
  }
}

TEST(QuorumTest, OldVotersElectOnlyTheRecoveredLog) {
  const OffsetAndEpoch old{Offset(9), LeaderEpoch(4)}, recovered{Offset(1000), LeaderEpoch(300'000)};
  for (const LeaderEpoch stored : {old.epoch, recovered.epoch}) {
    Quorum quorum = restored(3, ElectionState{.epoch = stored}, old);
    const auto grants = [&](int32_t id, const OffsetAndEpoch& end) {
      quorum.on_voter_heard(BrokerId(id), true, end, kStart);
      return quorum.on_vote({{BrokerId(id), {}}, recovered.epoch, end, true}, kStart).granted;
    };
    EXPECT_FALSE(grants(2, old));
    EXPECT_TRUE(polled(quorum, kStart + std::chrono::hours(1)).votes.empty());
    quorum.on_voter_heard(BrokerId(3), true, recovered, kStart);
    EXPECT_FALSE(grants(2, old));
    EXPECT_TRUE(grants(3, recovered));
  }
}

TEST(QuorumTest, ANewlyFormattedVoterYieldsToAnOlderQuorum) {
  Quorum quorum = restored(3, std::nullopt);
  quorum.on_epoch_answer({ErrorCode::kNone, {kNoBroker, LeaderEpoch(4)}, {}}, kStart);
  EXPECT_TRUE(polled(quorum, kStart + milliseconds(4000)).votes.empty());
  EXPECT_FALSE(polled(quorum, kStart + milliseconds(5000)).votes.empty());
}

TEST(QuorumTest, the_high_watermark_moves_only_onto_records_of_the_epoch_and_never_back) {
  Quorum quorum = restored(1, ElectionState{.epoch = LeaderEpoch(1)}, {Offset(10), LeaderEpoch(1)});
  polled(quorum, kStart);
  const auto durable = [&](int64_t end) {
    quorum.on_durable(Offset(end));
    return polled(quorum, kStart).committed;
  };
  EXPECT_FALSE(durable(10)) << "records of a former epoch commit only with one of this";
  EXPECT_FALSE(quorum.high_watermark());
  EXPECT_EQ(durable(11), Offset(11));
  EXPECT_FALSE(durable(11));
  EXPECT_FALSE(durable(10));
  EXPECT_EQ(durable(20), Offset(20));
  quorum.on_log_end({Offset(30), LeaderEpoch(2)});
  quorum.resign(kStart);
  EXPECT_FALSE(durable(30));
  EXPECT_EQ(quorum.leader().leader, kNoBroker);
  const QuorumOutput again = polled(quorum, kStart + std::chrono::seconds(2));
  ASSERT_TRUE(again.persist);
  EXPECT_EQ(again.persist->epoch, LeaderEpoch(3));
  EXPECT_FALSE(durable(30));
  EXPECT_EQ(durable(31), Offset(31));
}

TEST(QuorumTest, refuses_the_state_of_another_quorum) {
  const ElectionState other{.voters = {BrokerId(1), BrokerId(9)}};
  const Quorum::Start start{.self = {kSelf, {}}, .voters = voters(3)};
  EXPECT_EQ(Quorum::restore(start, other, {Offset(1), LeaderEpoch(1)}, kStart).error().code,
            ErrorCode::kInconsistentVoterSet);
  EXPECT_TRUE(Quorum::restore(start, other, {}, kStart)) << "without a record, it has not joined that quorum";
}

TEST(QuorumTest, StaticVotersMustBeThoseOfAStaticLeader) {
  const auto agrees = [](std::initializer_list<int32_t> ids, Uuid directory = {}) {
    std::vector<ReplicaKey> of_leader;
    for (const int32_t id : ids) of_leader.push_back({BrokerId(id), directory});
    return agrees_with_leader(voters(3), of_leader);
  };
  EXPECT_TRUE(agrees({3, 1, 2}));
  EXPECT_FALSE(agrees({1}));
  EXPECT_FALSE(agrees({1, 2, 4}));
  EXPECT_FALSE(agrees({1, 2, 3, 4}));
  EXPECT_TRUE(agrees({1, 2, 3, 4}, Uuid{7, 7})) << "the quorum has become dynamic";
}

TEST(QuorumTest, an_observer_whose_leader_was_silent_asks_it_again_once_others_name_it) {
  const VoterEndpoint other{"C", "a", 1}, leaders{"C", "b", 2};
  Quorum quorum = *Quorum::restore({.self = {BrokerId(9), {}}, .bootstrap = {other}}, {}, {}, kStart);
  const EpochLeader leader{BrokerId(2), LeaderEpoch(5)};
  Instant now = kStart;
  const auto asked = [&] {
    const auto target = quorum.fetch_target(now);
    return target ? target->at.host : "nobody";
  };
  ASSERT_EQ(asked(), "a");
  quorum.on_fetch_answer(ErrorCode::kNotLeaderOrFollower, leader, {leaders}, kNoLeaderEpoch, now);
  ASSERT_EQ(asked(), "b");
  quorum.on_fetch_lost(now);
  now += std::chrono::seconds(10);
  ASSERT_EQ(asked(), "a") << "the leader may be gone";
  quorum.on_fetch_answer(ErrorCode::kNotLeaderOrFollower, leader, {leaders}, LeaderEpoch(5), now);
  now += milliseconds(100);
  EXPECT_EQ(asked(), "b") << "KAFKA-19354";
}

// ---- votes

Quorum unattached(bool voted) {
  ElectionState state{.epoch = LeaderEpoch(5)};
  if (voted) state.voted_for = BrokerId(2);
  return restored(3, state, {Offset(10), LeaderEpoch(4)});
}
Quorum following(bool answered) {
  Quorum quorum = restored(3, ElectionState{.epoch = LeaderEpoch(5), .leader = BrokerId(2)},
                           {Offset(10), LeaderEpoch(4)});
  if (answered && quorum.fetch_target(kStart))
    quorum.on_fetch_answer(ErrorCode::kNone, {BrokerId(2), LeaderEpoch(5)}, {}, LeaderEpoch(5), kStart);
  return quorum;
}
Quorum prospective() {
  Quorum quorum = unattached(false);
  polled(quorum, kStart + std::chrono::seconds(1));
  return quorum;
}
// In epoch 5 too.
Quorum candidate() {
  Quorum quorum = restored(3, ElectionState{.epoch = LeaderEpoch(4)}, {Offset(10), LeaderEpoch(4)});
  const QuorumOutput asked = polled(quorum, kStart + std::chrono::seconds(1));
  quorum.on_vote_answer(asked.votes.at(0).second, asked.votes.at(0).first,
                        {.leader = {kNoBroker, LeaderEpoch(4)}, .granted = true},
                        kStart + std::chrono::seconds(1));
  polled(quorum, kStart + std::chrono::seconds(1));
  return quorum;
}
Quorum leading(bool committed) {
  Quorum quorum = candidate();
  quorum.on_vote_answer({.candidate = {kSelf, {}}, .epoch = LeaderEpoch(5)}, BrokerId(2),
                        {.leader = {kNoBroker, LeaderEpoch(5)}, .granted = true},
                        kStart + std::chrono::seconds(1));
  polled(quorum, kStart + std::chrono::seconds(1));
  quorum.on_log_end({Offset(11), LeaderEpoch(5)});
  quorum.on_durable(Offset(11));
  if (committed) quorum.on_fetch({BrokerId(2), {}}, Offset(11), true, kStart + std::chrono::seconds(1), 0);
  quorum.take();
  return quorum;
}
Quorum resigned() {
  return restored(3, ElectionState{.epoch = LeaderEpoch(5), .leader = kSelf}, {Offset(10), LeaderEpoch(4)});
}

// KIP-595 and KIP-996: both answers of each role, for a candidate whose log is behind and one whose isn't.
TEST(QuorumTest, votes_by_role) {
  struct Case {
    const char* role;
    Quorum quorum;
    bool pre_vote, vote;              // of node 3, whose log is as long
    bool pre_vote_again, vote_again;  // of node 2
  };
  Case cases[] = {
      {"unattached", unattached(false), true, true, true, false},
      {"unattached, voted for 2", unattached(true), true, false, true, true},
      {"follower, hasn't heard the leader", following(false), true, false, true, false},
      {"follower of a live leader", following(true), false, false, false, false},
      {"prospective", prospective(), true, true, true, false},
      {"candidate", candidate(), true, false, true, false},
      {"leader, nothing committed", leading(false), false, false, false, false},
      {"leader", leading(true), false, false, false, false},
      {"resigned", resigned(), true, false, true, false},
  };
  const Instant now = kStart + std::chrono::seconds(1);
  for (Case& c : cases) {
    ASSERT_EQ(c.quorum.epoch(), LeaderEpoch(5)) << c.role;
    const auto ask = [&](int id, bool pre, OffsetAndEpoch log_end) {
      return c.quorum.on_vote({{BrokerId(id), {}}, LeaderEpoch(5), log_end, pre}, now).granted;
    };
    EXPECT_FALSE(ask(3, true, {Offset(9), LeaderEpoch(4)})) << c.role << ": it lacks a record";
    EXPECT_FALSE(ask(3, false, {Offset(99), LeaderEpoch(3)}))
        << c.role << ": its last record is of an older epoch";
    EXPECT_EQ(ask(3, true, {Offset(10), LeaderEpoch(4)}), c.pre_vote) << c.role;
    EXPECT_EQ(ask(2, true, {Offset(10), LeaderEpoch(4)}), c.pre_vote_again) << c.role;
    EXPECT_EQ(ask(3, false, {Offset(10), LeaderEpoch(4)}), c.vote) << c.role;
    EXPECT_EQ(ask(2, false, {Offset(10), LeaderEpoch(4)}), c.vote_again)
        << c.role << ": one vote in an epoch";
    EXPECT_EQ(ask(3, false, {Offset(10), LeaderEpoch(4)}), c.vote) << c.role << ": the same answer again";
  }
}

TEST(QuorumTest, refuses_votes_with_the_code_for_it) {
  const auto error = [](LeaderEpoch epoch, OffsetAndEpoch log_end, int id, bool pre) {
    Quorum quorum = unattached(false);
    return quorum.on_vote({{BrokerId(id), {}}, epoch, log_end, pre}, kStart).error;
  };
  EXPECT_EQ(error(LeaderEpoch(4), {Offset(10), LeaderEpoch(3)}, 3, false), ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(error(LeaderEpoch(6), {Offset(10), LeaderEpoch(6)}, 3, false), ErrorCode::kInvalidRequest)
      << "nobody stands in an epoch that its log has";
  EXPECT_EQ(error(LeaderEpoch(6), {Offset(10), LeaderEpoch(6)}, 3, true), ErrorCode::kNone);
  EXPECT_EQ(error(LeaderEpoch(6), {Offset(-1), LeaderEpoch(5)}, 3, false), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error(LeaderEpoch(6), {Offset(10), LeaderEpoch(5)}, -1, false), ErrorCode::kInvalidRequest);
}

TEST(QuorumTest, a_vote_is_durable_before_it_is_given) {
  Quorum quorum = unattached(false);
  EXPECT_TRUE(quorum.on_vote({{BrokerId(3), {}}, LeaderEpoch(7), {Offset(10), LeaderEpoch(4)}, false}, kStart)
                  .granted);
  const QuorumOutput out = quorum.take();
  ASSERT_TRUE(out.persist);
  EXPECT_EQ(out.persist->epoch, LeaderEpoch(7));
  EXPECT_EQ(out.persist->voted_for, BrokerId(3));
}

TEST(QuorumTest, a_leader_that_was_restarted_doesnt_lead_or_vote_in_its_epoch_and_tells_the_others) {
  Quorum quorum = resigned();
  EXPECT_EQ(quorum.leader().leader, kNoBroker);
  EXPECT_EQ(quorum.take().end_epoch.size(), 2u);
  EXPECT_FALSE(
      quorum.on_vote({{BrokerId(3), {}}, LeaderEpoch(5), {Offset(20), LeaderEpoch(4)}, false}, kStart)
          .granted);
}

TEST(QuorumTest, successors_stand_in_the_order_of_their_logs) {
  Quorum first = following(true), second = following(true), other = following(true);
  first.on_end_epoch({BrokerId(2), LeaderEpoch(5)}, {{kSelf, {}}, {BrokerId(3), {}}}, kStart);
  first.poll(kStart);
  EXPECT_EQ(first.role(), Quorum::Role::kProspective) << "at once";
  second.on_end_epoch({BrokerId(2), LeaderEpoch(5)}, {{BrokerId(3), {}}, {kSelf, {}}}, kStart);
  second.poll(kStart);
  EXPECT_EQ(second.role(), Quorum::Role::kFollower);
  EXPECT_LE(second.next(kStart), kStart + milliseconds(1000));
  other.on_end_epoch({BrokerId(2), LeaderEpoch(4)}, {{kSelf, {}}}, kStart);
  other.poll(kStart);
  EXPECT_EQ(other.role(), Quorum::Role::kFollower) << "an epoch that is over ends nothing";
}

TEST(QuorumTest, the_first_election_comes_soon_after_a_start_that_knows_no_leader) {
  for (uint64_t seed = 1; seed < 50; ++seed) {
    Quorum quorum = *Quorum::restore({.self = {kSelf, {}}, .voters = voters(3), .seed = {seed, 1, 2, 3}},
                                     std::nullopt, {}, kStart);
    EXPECT_TRUE(polled(quorum, kStart + milliseconds(100)).votes.size() == 2u);
  }
}

// ---- what the leader knows

TEST(LeaderProgressTest, commits_what_a_majority_has) {
  const ReplicaKey self{kSelf, {}};
  LeaderProgress progress(self, voters(5), Offset(10), milliseconds(2000), kStart);
  const auto fetch = [&](int id, int64_t offset) {
    progress.on_fetch({BrokerId(id), {}}, Offset(offset), Offset(20), kStart, 0);
    return progress.high_watermark().value_or(Offset(-1)).value;
  };
  progress.on_own_durable(Offset(20));
  EXPECT_EQ(fetch(2, 15), -1);
  EXPECT_EQ(fetch(3, 10), -1) << "of the former epoch";
  EXPECT_EQ(fetch(4, 12), 12);
  EXPECT_EQ(fetch(3, 18), 15);
  EXPECT_EQ(fetch(2, 11), 15) << "never back";
  EXPECT_EQ(fetch(9, 20), 15) << "who has no vote doesn't count";
  EXPECT_EQ(progress.successors().front().id, BrokerId(3));
}

TEST(LeaderProgressTest, four_voters_need_three) {
  LeaderProgress progress({kSelf, {}}, voters(4), Offset(0), milliseconds(2000), kStart);
  progress.on_own_durable(Offset(5));
  EXPECT_FALSE(progress.on_fetch({BrokerId(2), {}}, Offset(5), Offset(5), kStart, 0));
  EXPECT_TRUE(progress.on_fetch({BrokerId(3), {}}, Offset(4), Offset(5), kStart, 0));
  EXPECT_EQ(progress.high_watermark(), Offset(4));
}

// As Apache Kafka 4.4 writes them.
constexpr std::string_view kElected =
    R"({"clusterId":"","leaderId":2,"leaderEpoch":7,"votedId":-1,"appliedOffset":0,"currentVoters":[{"voterId":1},{"voterId":2},{"voterId":3}],"data_version":0})";
constexpr std::string_view kVoted =
    R"({"clusterId":"","leaderId":-1,"leaderEpoch":8,"votedId":3,"appliedOffset":0,"currentVoters":[{"voterId":1},{"voterId":2},{"voterId":3}],"data_version":0})";
constexpr std::string_view kDynamic =
    R"({"leaderId":-1,"leaderEpoch":8,"votedId":3,"votedDirectoryId":"AAAAAAAAAAcAAAAAAAAACA","data_version":1})";

TEST(ElectionStateTest, reads_and_writes_kafkas_file) {
  for (std::string_view text : {kElected, kVoted, kDynamic}) {
    const auto state = parse_election_state(text);
    ASSERT_TRUE(state) << state.error().message;
    EXPECT_EQ(format_election_state(*state), text);
  }
  const ElectionState voted = *parse_election_state(kVoted);
  EXPECT_EQ(voted.epoch, LeaderEpoch(8));
  EXPECT_EQ(voted.voted_for, BrokerId(3));
  EXPECT_EQ(voted.leader, kNoBroker);
  EXPECT_EQ(voted.voters.size(), 3u);
  EXPECT_EQ(parse_election_state(kDynamic)->voted_directory, (Uuid{7, 8}));
}

TEST(ElectionStateTest, says_what_is_wrong) {
  for (std::string_view text : {"", "{}", "[1]", R"({"data_version":2})",
                                R"({"leaderId":"x","leaderEpoch":1,"votedId":1,"data_version":0})",
                                R"({"leaderId":1,"leaderEpoch":99999999999,"votedId":1,"data_version":0})"})
    EXPECT_FALSE(parse_election_state(text)) << text;
}

TEST(QuorumTest, voters_whose_leader_refuses_connections_stand_in_turn_before_the_fetch_timeout) {
  const EpochLeader leader{BrokerId(2), LeaderEpoch(5)};
  for (const auto& [self, turn] : {std::pair(1, 0), {3, 100}, {5, 300}}) {
    Quorum quorum =
        *Quorum::restore({.self = {BrokerId(self), {}}, .voters = voters(5)},
                         ElectionState{.epoch = leader.epoch, .leader = leader.leader}, {}, kStart);
    const auto grants = [&] {
      return quorum.on_vote({{BrokerId(4), {}}, leader.epoch, {}, true}, kStart).granted;
    };
    for (int answers = 0; answers < 3; ++answers) {
      quorum.on_fetch_answer(ErrorCode::kNone, leader, {}, leader.epoch, kStart);
      quorum.on_fetch_disconnected(kStart);
      EXPECT_FALSE(grants()) << "one reset says nothing";
      quorum.on_fetch_disconnected(kStart);
      EXPECT_TRUE(grants());
      EXPECT_TRUE(polled(quorum, kStart).votes.empty());
    }
    quorum.on_fetch_disconnected(kStart);
    EXPECT_EQ(polled(quorum, kStart).votes.empty(), turn > 0);
    polled(quorum, kStart + milliseconds(turn));
    EXPECT_EQ(quorum.role(), Quorum::Role::kProspective);
    EXPECT_EQ(quorum.epoch(), leader.epoch);
  }
}

TEST(QuorumTest, who_takes_its_leader_for_dead_keeps_asking_until_that_leader_answers) {
  Quorum quorum = following(true);
  VoteResponse refusal;
  refusal.leader = quorum.leader();
  Instant now = kStart;
  for (int i = 0; i < 3; ++i) quorum.on_fetch_disconnected(now);
  const VoteRequest asked = polled(quorum, now).votes.at(0).second;
  quorum.on_vote_answer(asked, BrokerId(3), refusal, now);
  EXPECT_EQ(polled(quorum, now += milliseconds(100)).votes.size(), 1u);
  polled(quorum, now += milliseconds(2000));
  ASSERT_EQ(quorum.role(), Quorum::Role::kFollower);
  quorum.on_fetch_disconnected(now);
  EXPECT_EQ(polled(quorum, now).votes.size(), 2u);
  quorum.on_vote_answer(asked, BrokerId(2), refusal, now);
  EXPECT_TRUE(quorum.fetch_target(now + milliseconds(20)));
}

TEST(QuorumTest, ASuccessorAsksAgainIfItsPreVoteOvertookTheResignation) {
  Quorum quorum = following(true);
  VoteResponse refusal;
  refusal.leader = quorum.leader();
  quorum.on_end_epoch(quorum.leader(), {{BrokerId(1), {}}, {BrokerId(3), {}}}, kStart);
  const VoteRequest asked = polled(quorum, kStart).votes.at(0).second;
  quorum.on_vote_answer(asked, BrokerId(3), refusal, kStart);
  EXPECT_EQ(polled(quorum, kStart + milliseconds(100)).votes.at(0).first, BrokerId(3));
}

TEST(QuorumTest, a_restarted_voter_waits_a_bounded_time_for_the_longest_log) {
  const OffsetAndEpoch own{Offset(5), LeaderEpoch(1)}, committed{Offset(9), LeaderEpoch(1)};
  Quorum quorum = *Quorum::restore({.self = {kSelf, {}}, .voters = voters(3), .restarted = true},
                                   std::nullopt, own, kStart);
  const auto grants = [&](int id, const OffsetAndEpoch& end, Instant now) {
    quorum.on_voter_heard(BrokerId(id), true, end, now);
    return quorum.on_vote({{BrokerId(id), {}}, end.epoch, end, true}, now).granted;
  };
  EXPECT_FALSE(grants(2, own, kStart));
  EXPECT_TRUE(
      Quorum(quorum).on_vote({{BrokerId(2), {}}, own.epoch, own, true}, kStart + milliseconds(3000)).granted)
      << "voter 3 is dead";
  EXPECT_TRUE(grants(3, committed, kStart));
  EXPECT_FALSE(grants(2, own, kStart));
  EXPECT_TRUE(polled(quorum, kStart + milliseconds(8999)).votes.empty());
  EXPECT_EQ(quorum.next(kStart), kStart + milliseconds(3000));
  EXPECT_FALSE(grants(2, own, kStart + milliseconds(8999)));
  EXPECT_TRUE(grants(2, own, kStart + milliseconds(9000)));
}

}  // namespace
}  // namespace moldau
