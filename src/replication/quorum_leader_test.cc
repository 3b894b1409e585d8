// The leader's rules for quorum acknowledgements (docs/internals/quorum-acks.md), one by one.
#include <gtest/gtest.h>

#include "replication/ack_policy.h"
#include "replication/leader.h"

namespace moldau {
namespace {

// Broker 1 leads. Its epoch began at offset 10, which is also the high watermark.
class QuorumLeader : public testing::Test, private BrokerView {
 protected:
  using Ids = std::vector<int32_t>;
  using Proposal = std::pair<Ids, int>;  // ISR and slack; -1: a plain proposal

  static std::vector<BrokerId> ids(const Ids& numbers) {
    return std::vector<BrokerId>(numbers.begin(), numbers.end());
  }
  static LeaderTerm term(const Ids& replicas, const Ids& isr, int8_t slack, const Ids& other_members = {}) {
    return {LeaderEpoch(3), PartitionEpoch(1), ids(replicas), ids(isr), slack, ids(other_members)};
  }
  void lead(LeaderTerm with, Leader::Rules rules = {.quorum_required_acks = 2}) {
    leader_ = std::make_unique<Leader>(BrokerId(1), static_cast<const BrokerView&>(*this), rules,
                                       std::move(with), Offset(10), Offset(10), now_);
  }
  void append(int64_t end) { leader_->on_append(Offset(end), now_); }
  void fetch(int32_t id, int64_t offset) {
    leader_->on_fetch({BrokerId(id), BrokerEpoch(7), Offset(offset), Offset(0)}, leader_->log_end(), now_);
  }
  void fetch_all(const Ids& followers, int64_t offset) {
    for (const int32_t id : followers) fetch(id, offset);
  }
  int64_t committed() const { return leader_->high_watermark().value; }
  static std::optional<Proposal> proposal_of(const std::optional<IsrChange>& change) {
    if (!change) return std::nullopt;
    Proposal proposal{{}, change->slack.value_or(-1)};
    for (const IsrMember& member : change->isr) proposal.first.push_back(member.id.value);
    return proposal;
  }
  std::optional<Proposal> review() { return proposal_of(leader_->review(now_)); }
  void respond(ErrorCode error = ErrorCode::kNone) {
    ASSERT_NE(leader_->pending(), nullptr);
    const IsrChange change = *leader_->pending();
    IsrAnswer response{error, change.leader_epoch, PartitionEpoch(change.partition_epoch.value + 1)};
    for (const IsrMember& member : change.isr) response.isr.push_back(member.id);
    leader_->on_answer(change.number, response, now_);
  }

  Instant now_{};
  std::unique_ptr<Leader> leader_;

 private:
  std::optional<BrokerStanding> standing(BrokerId) const override { return BrokerStanding{BrokerEpoch(7)}; }
};

// ---- the slack that the leader wants

TEST_F(QuorumLeader, WantsTheSizeOfTheIsrLessTheLargerOfKAndMinIsr) {
  for (const auto& [min_isr, k, slack] :
       {std::tuple{1, 2, 3}, {1, 3, 2}, {4, 2, 1}, {1, 5, 0}, {1, 9, 0}, {2, 0, 0}}) {
    lead(term({1, 2, 3, 4, 5}, {1, 2, 3, 4, 5}, 0),
         {.min_insync_replicas = min_isr, .quorum_required_acks = k});
    fetch_all({2, 3, 4, 5}, 10);
    EXPECT_EQ(review(), slack ? std::optional(Proposal({1, 2, 3, 4, 5}, slack)) : std::nullopt)
        << min_isr << " " << k;
  }
}

TEST_F(QuorumLeader, WantsNoSlackWithoutKOrBeforeAPlannedMove) {
  const LeaderTerm usual = term({1, 2, 3}, {1, 2, 3}, 1);
  LeaderTerm hand_over = usual, only_removes = usual;
  hand_over.hand_over = only_removes.reassigning = true;
  const Leader::Rules k2{.quorum_required_acks = 2},
      stopping{.quorum_required_acks = 2, .shutting_down = true};
  for (const auto& [with, rules] :
       {std::pair{usual, Leader::Rules{}}, {usual, stopping}, {hand_over, k2}, {only_removes, k2}}) {
    lead(with, rules);
    fetch_all({2, 3}, 10);
    EXPECT_EQ(review(), Proposal({1, 2, 3}, 0));
  }
}

TEST_F(QuorumLeader, KeepsItsSlackUntilAnAddedReplicaHasCaughtUp) {
  LeaderTerm moving = term({1, 2, 3, 4}, {1, 2, 3}, 1);
  moving.reassigning = true;
  moving.adding = ids({4});
  lead(moving);
  fetch_all({2, 3}, 10);
  fetch(4, 2);
  EXPECT_EQ(review(), std::nullopt);
  fetch(4, 10);
  EXPECT_EQ(review(), Proposal({1, 2, 3, 4}, 0));
}

TEST_F(QuorumLeader, KeepsItsSlackWhileAnAddedReplicaIsDownUnlessAnotherIsNeeded) {
  LeaderTerm waits = term({1, 2, 3, 4, 5}, {1, 2, 3}, 1), below_k = term({1, 2, 3, 4, 5}, {1}, 1, {2, 3});
  waits.reassigning = below_k.reassigning = true;
  waits.adding = below_k.adding = ids({4, 5});
  LeaderTerm redirected = waits;
  redirected.removing = ids({5});
  const auto proposal = [this](const LeaderTerm& with, const Ids& running) {
    lead(with);
    fetch_all(running, 10);
    return review();
  };
  EXPECT_EQ(proposal(waits, {2, 3, 4}), std::nullopt);
  EXPECT_EQ(proposal(below_k, {4}), Proposal({1, 4}, 0));
  EXPECT_EQ(proposal(redirected, {2, 3, 4}), Proposal({1, 2, 3, 4}, 0));
}

// ---- the high watermark

TEST_F(QuorumLeader, S54_S59_commits_what_k_replicas_have) {
  lead(term({1, 2, 3, 4, 5}, {1, 2, 3, 4, 5}, 2), {.quorum_required_acks = 3});
  fetch_all({2, 3, 4, 5}, 10);
  append(20);
  fetch(2, 20);
  EXPECT_EQ(committed(), 10);
  fetch(5, 15);
  EXPECT_EQ(committed(), 15);
  fetch(3, 20);
  EXPECT_EQ(committed(), 20);
}

TEST_F(QuorumLeader, CommitsNothingWhileAMemberIsUnverified) {
  for (const LeaderTerm& with : {term({1, 2, 3}, {1, 2, 3}, 1), term({1, 2, 3}, {1, 2}, 1, {3})}) {
    lead(with);
    append(20);
    fetch(2, 20);
    EXPECT_EQ(committed(), 10);
    fetch(3, 4);
    EXPECT_EQ(committed(), 20);
  }
}

TEST_F(QuorumLeader, ANewLeaderEpochMakesEveryFollowerUnverified) {
  LeaderTerm with = term({1, 2, 3}, {1, 2, 3}, 1);
  lead(with);
  fetch_all({2, 3}, 10);
  with.epoch = LeaderEpoch(4);
  leader_->change(with, now_);
  append(20);
  fetch(2, 20);
  EXPECT_EQ(committed(), 10);
}

TEST_F(QuorumLeader, MoreSlackCountsOnlyOnceTheControllerHasAcceptedIt) {
  lead(term({1, 2, 3}, {1, 2, 3}, 0));
  fetch_all({2, 3}, 10);
  ASSERT_EQ(review(), Proposal({1, 2, 3}, 1));
  append(20);
  fetch(2, 20);
  EXPECT_EQ(committed(), 10);
  respond();
  EXPECT_EQ(committed(), 20);
}

TEST_F(QuorumLeader, AProposalInFlightMustBeSatisfiedTooUntilItIsRefused) {
  lead(term({1, 2, 3}, {1, 2, 3}, 1), {.quorum_required_acks = 2, .shutting_down = true});
  fetch_all({2, 3}, 10);
  ASSERT_EQ(review(), Proposal({1, 2, 3}, 0));
  leader_->set_rules({.quorum_required_acks = 2});
  append(20);
  fetch(2, 20);
  EXPECT_EQ(committed(), 10);
  respond(ErrorCode::kOperationNotAttempted);
  EXPECT_EQ(committed(), 20);
}

TEST_F(QuorumLeader, ALargerKCountsBeforeTheSlackHasChanged) {
  lead(term({1, 2, 3}, {1, 2, 3}, 1), {.quorum_required_acks = 3});
  append(20);
  fetch(2, 20);
  fetch(3, 12);
  EXPECT_EQ(committed(), 12);
}

TEST_F(QuorumLeader, S53_a_producer_that_asks_for_more_copies_waits_for_them) {
  lead(term({1, 2, 3}, {1, 2, 3}, 1));
  append(20);
  fetch(2, 20);
  fetch(3, 10);
  const auto result = [&](int16_t copies) { return AckPolicy{copies}.decide(*leader_, Offset(20)); };
  EXPECT_EQ(result(0), ErrorCode::kNone);
  EXPECT_EQ(result(2), ErrorCode::kNone);
  EXPECT_EQ(result(3), std::nullopt);
  EXPECT_EQ(result(AckPolicy::kWholeIsr), std::nullopt);
  fetch(3, 20);
  EXPECT_EQ(result(3), ErrorCode::kNone);
  EXPECT_EQ(result(AckPolicy::kWholeIsr), ErrorCode::kNone);
  EXPECT_FALSE(AckPolicy{4}.admits(*leader_));
}

TEST_F(QuorumLeader, WithOptInOnlyAProducerThatRequestsCopiesIsAcknowledgedEarly) {
  // In the second case, broker 3 is in a proposal that the controller may have accepted.
  for (const LeaderTerm& with : {term({1, 2, 3}, {1, 2, 3}, 1), term({1, 2, 3}, {1, 2}, 0)}) {
    lead(with, {.quorum_required_acks = 2, .quorum_acks_opt_in = true});
    fetch_all({2, 3}, 10);
    EXPECT_EQ(review().has_value(), with.slack == 0);
    append(20);
    fetch(2, 20);
    EXPECT_EQ(committed(), 20);
    EXPECT_EQ(AckPolicy{2}.decide(*leader_, Offset(20)), ErrorCode::kNone);
    EXPECT_EQ(AckPolicy{}.decide(*leader_, Offset(20)), std::nullopt);
    fetch(3, 20);
    EXPECT_EQ(AckPolicy{}.decide(*leader_, Offset(20)), ErrorCode::kNone);
  }
}

// ---- proposals

TEST_F(QuorumLeader, ProposesOnlyWhenEnoughOfTheNewIsrHaveReachedTheMark) {
  lead(term({1, 2, 3}, {1, 2, 3}, 0));
  fetch_all({2, 3}, 9);
  EXPECT_EQ(review(), std::nullopt);
  fetch(3, 10);
  EXPECT_EQ(review(), Proposal({1, 2, 3}, 1));
}

TEST_F(QuorumLeader, AFollowerThatKeepsUpJoinsBelowTheHighWatermark) {
  lead(term({1, 2, 3}, {1, 2}, 0));
  append(20);
  fetch(3, 5);
  append(30);
  fetch(2, 30);
  EXPECT_EQ(review(), std::nullopt) << "broker 3 has not caught up yet";
  fetch(3, 20);
  EXPECT_EQ(committed(), 30);
  EXPECT_EQ(review(), Proposal({1, 2, 3}, 1));
}

TEST_F(QuorumLeader, APlainProposalRemovesALaggardThatStaysAMemberUntilTheNextProposal) {
  lead(term({1, 2, 3}, {1, 2, 3}, 1));
  fetch_all({2, 3}, 10);
  append(20);
  now_ += std::chrono::seconds(31);
  fetch(2, 20);
  EXPECT_EQ(proposal_of(leader_->shrink(now_)), Proposal({1, 2}, -1));
  respond();
  EXPECT_EQ(leader_->slack(), 1);
  EXPECT_EQ(leader_->term().other_members, ids({3}));
  EXPECT_EQ(review(), Proposal({1, 2}, 0));
}

TEST_F(QuorumLeader, AMemberThatPreventsAProposalIsLeftOutAfter200MsAndRejoins) {
  lead(term({1, 2, 3}, {1, 2, 3}, 1), {.quorum_required_acks = 2, .shutting_down = true});
  fetch(2, 10);
  fetch(3, 9);
  EXPECT_EQ(review(), std::nullopt);
  EXPECT_EQ(leader_->next_review(now_), now_ + std::chrono::milliseconds(200));
  now_ += std::chrono::milliseconds(199);
  EXPECT_EQ(review(), std::nullopt);
  now_ += std::chrono::milliseconds(1);
  ASSERT_EQ(review(), Proposal({1, 2}, 0));
  respond();
  leader_->set_rules({.quorum_required_acks = 2});
  fetch(3, 10);
  EXPECT_EQ(review(), Proposal({1, 2, 3}, 1));
}

TEST_F(QuorumLeader, NoMemberIsLeftOutIfFewerThanKWouldRemain) {
  lead(term({1, 2, 3}, {1, 2}, 1, {3}));
  EXPECT_EQ(review(), std::nullopt);
  now_ += std::chrono::seconds(5);
  EXPECT_EQ(review(), std::nullopt);
  fetch(2, 10);
  EXPECT_EQ(review(), Proposal({1, 2}, 0));
}

TEST_F(QuorumLeader, AnIneligibleReplicaDoesNotKeepOtherFollowersOut) {
  lead(term({1, 2, 3}, {1}, 1, {2, 3}));
  fetch_all({2, 3}, 10);
  for (const Proposal& expected : {Proposal({1, 2, 3}, 1), {{1, 3}, 0}, {{1, 2}, 0}, {{1, 2, 3}, 1}}) {
    ASSERT_EQ(review(), expected);
    respond(ErrorCode::kIneligibleReplica);
    now_ += SlackProposer::kRetryBackoff;
  }
}

TEST_F(QuorumLeader, AnOfflineReplicaIsProposedOnceItIsOnline) {
  LeaderTerm with = term({1, 2, 3}, {1, 2}, 0);
  with.offline = ids({3});
  lead(with);
  fetch_all({2, 3}, 10);
  EXPECT_EQ(review(), std::nullopt);
  with.offline.clear();
  leader_->change(with, now_);
  EXPECT_EQ(review(), Proposal({1, 2, 3}, 1));
}

TEST_F(QuorumLeader, AMemberThatHasNotFetchedIsLeftOutOnlyWhenRecordsWaitForIt) {
  lead(term({1, 2, 3}, {1, 2, 3}, 0));
  fetch(2, 10);
  EXPECT_EQ(review(), std::nullopt);
  now_ += std::chrono::seconds(20);
  EXPECT_EQ(review(), std::nullopt);
  append(20);
  fetch(2, 20);
  EXPECT_EQ(review(), std::nullopt);
  now_ += SlackProposer::kPatience;
  EXPECT_EQ(review(), Proposal({1, 2}, 0));
}

TEST_F(QuorumLeader, ANewPartitionCommitsWithoutDroppingAFollowerThatHasNoLogYet) {
  LeaderTerm created = term({1, 2, 3}, {1, 2, 3}, 0);
  created.epoch = LeaderEpoch(0);
  lead(created);
  append(20);
  EXPECT_EQ(review(), std::nullopt) << "only the leader has reached the mark";
  now_ += std::chrono::seconds(20);
  fetch(2, 20);
  ASSERT_EQ(review(), Proposal({1, 2, 3}, 1));
  respond();
  EXPECT_EQ(committed(), 20);
  EXPECT_FALSE(leader_->is_reconfiguring(now_));
}

}  // namespace
}  // namespace moldau
