#include "coordinator/transaction/transaction_shard.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

using enum ErrorCode;
using enum TransactionState;

ProducerIdAndEpoch producer(int64_t id, int epoch) {
  return {ProducerId(id), ProducerEpoch(static_cast<int16_t>(epoch))};
}

// Plays the shard's owner for the id "t". New producer ids start at 100.
class TransactionShardTest : public ::testing::Test {
 protected:
  template <class Plan>
  TransactionResult run(Plan plan) {
    TransactionPlan planned = plan(TransactionPlanInput{now_, level_});
    if (planned.needs_producer_id) planned = plan(TransactionPlanInput{now_, level_, ProducerId(next_id_++)});
    if (planned.next) store(*planned.next);
    return planned.result;
  }
  void store(const TransactionMetadata& metadata) {
    log_.push_back(transaction_record("t", metadata, level_, true));
    shard_.apply("t", metadata);
  }
  void reload() {
    shard_ = {};
    for (const CoordinatorRecord& record : log_)
      ASSERT_TRUE(shard_.replay(as_bytes(record.key), record.value_bytes()));
  }

  TransactionResult init(std::optional<ProducerIdAndEpoch> expected = std::nullopt) {
    return run([&](const auto& input) { return shard_.plan_init({"t", 1000, expected}, input); });
  }
  TransactionResult add(ProducerIdAndEpoch sender, const std::vector<NamedPartition>& partitions = {{"a", 0}},
                        AddMode mode = AddMode::kImplicit) {
    return run([&](const auto& input) { return shard_.plan_add({{"t", sender, mode}, partitions}, input); });
  }
  TransactionResult end(ProducerIdAndEpoch sender, bool commit, bool bumps_epoch = true) {
    return run([&](const auto& input) { return shard_.plan_end({"t", sender, commit, bumps_epoch}, input); });
  }
  void complete() {
    run([&](const auto& input) { return shard_.plan_completion("t", input); });
  }
  void check_timeout() {
    run([&](const auto& input) { return shard_.plan_timeout("t", input); });
  }
  void start_at(int epoch) { store({.producer = producer(7, epoch), .timeout_ms = 1000}); }
  const TransactionMetadata& state() const { return *shard_.find("t"); }
  TransactionMarker marker() const { return marker_of(state(), LeaderEpoch(3)); }

  TransactionShard shard_;
  std::vector<CoordinatorRecord> log_;
  WallMs now_ = 5000;
  int16_t level_ = 2;
  int64_t next_id_ = 100;
};

TEST_F(TransactionShardTest, EachInitFencesThePreviousProducer) {
  EXPECT_EQ(add(producer(100, 0)).error, kInvalidProducerIdMapping);
  EXPECT_EQ(init().producer, producer(100, 0));
  EXPECT_EQ(init().producer, producer(100, 1));
  EXPECT_EQ(add(producer(100, 0)).error, kProducerFenced);
  EXPECT_EQ(add(producer(101, 1)).error, kInvalidProducerIdMapping);
  EXPECT_EQ(init(producer(100, 0)).error, kProducerFenced);
  EXPECT_EQ(init(producer(99, 1)).error, kProducerFenced);
}

TEST_F(TransactionShardTest, ARetriedEpochBumpGetsTheSameEpoch) {
  init();
  EXPECT_EQ(init(producer(100, 0)).producer, producer(100, 1));
  EXPECT_EQ(init(producer(100, 0)).producer, producer(100, 1));
  init();
  EXPECT_EQ(init(producer(100, 1)).error, kProducerFenced);
}

TEST_F(TransactionShardTest, AnEpochBumpCanBeRepeatedAcrossLoads) {
  const auto expect_repeatable = [&](ProducerIdAndEpoch sender, ProducerIdAndEpoch result) {
    for (int i = 0; i < 3; ++i) {
      EXPECT_EQ(init(sender).producer, result) << "level " << level_ << ", attempt " << i;
      reload();
    }
    init();
    reload();
    EXPECT_EQ(init(sender).error, kProducerFenced);
    EXPECT_EQ(init(result).error, kProducerFenced);
  };
  for (level_ = 0; level_ <= 2; ++level_) {
    shard_ = {};  // the id has expired
    expect_repeatable(producer(7, 0), producer(next_id_, 0));
    start_at(4);
    expect_repeatable(producer(7, 4), producer(7, 5));
    start_at(32766);
    expect_repeatable(producer(7, 32766), producer(next_id_, 0));
    start_at(4);
    add(producer(7, 4));
    EXPECT_EQ(init(producer(7, 4)).error, kConcurrentTransactions);
    reload();
    complete();
    expect_repeatable(producer(7, 4), producer(7, 5));
  }
}

TEST_F(TransactionShardTest, ADelayedEpochBumpDoesNotAbortTheNextTransaction) {
  const auto first = init().producer;
  add(init(first).producer);
  EXPECT_EQ(init(first).error, kProducerFenced);
  EXPECT_EQ(state().state, kOngoing);
}

TEST_F(TransactionShardTest, AnOlderClientKeepsItsEpoch) {
  const auto sender = init().producer;
  EXPECT_EQ(end(sender, false, false).error, kInvalidTxnState);
  add(sender, {{"b", 1}, {"a", 0}, {"b", 1}}, AddMode::kExplicit);
  EXPECT_EQ(state().partitions, (std::vector<NamedPartition>{{"a", 0}, {"b", 1}}));
  EXPECT_EQ(end(sender, true, false).error, kNone);
  EXPECT_EQ(marker(), (TransactionMarker{sender, true, 3, 0}));
  EXPECT_EQ(end(sender, false, false).error, kConcurrentTransactions);
  EXPECT_EQ(add(sender).error, kConcurrentTransactions);
  EXPECT_EQ(init().error, kConcurrentTransactions);
  complete();
  EXPECT_EQ(end(sender, true, false).error, kNone);
  EXPECT_EQ(end(sender, false, false).error, kInvalidTxnState);
  EXPECT_EQ(state().state, kCompleteCommit);
}

TEST_F(TransactionShardTest, ADelayedEndTxnDoesNotEndTheNextTransaction) {
  const auto first = init().producer;
  add(first);
  const auto second = end(first, true).producer;
  EXPECT_EQ(second, producer(100, 1));
  EXPECT_EQ(marker(), (TransactionMarker{second, true, 3, 2}));
  complete();
  EXPECT_EQ(end(first, true).producer, second);
  EXPECT_EQ(end(first, false).error, kInvalidTxnState);
  EXPECT_EQ(end(second, true).error, kInvalidTxnState);
  add(second);
  EXPECT_EQ(end(first, true).error, kProducerFenced);
  EXPECT_EQ(state().state, kOngoing);
}

TEST_F(TransactionShardTest, TheCommitOfAnUnknownTransactionIsRefused) {
  EXPECT_EQ(end(init().producer, true).error, kInvalidTxnState);
}

TEST_F(TransactionShardTest, AnAbortWithoutPartitionsBumpsTheEpoch) {
  EXPECT_EQ(end(init().producer, false).producer, producer(100, 1));
  EXPECT_EQ(state().state, kPrepareAbort);
  EXPECT_EQ(state().started_ms, now_);
}

TEST_F(TransactionShardTest, VerificationNamesMissingPartitionsAndWritesNothing) {
  const auto sender = init().producer;
  add(sender);
  const size_t records = log_.size();
  EXPECT_EQ(add(sender, {{"a", 1}, {"a", 0}, {"b", 0}}, AddMode::kVerify).missing,
            (std::vector<size_t>{0, 2}));
  EXPECT_EQ(add(sender).error, kNone);
  EXPECT_EQ(log_.size(), records);
  end(sender, false, false);
  EXPECT_EQ(add(sender, {{"a", 0}}, AddMode::kVerify).error, kConcurrentTransactions);
  complete();
  EXPECT_EQ(add(sender, {{"a", 0}}, AddMode::kVerify).missing.size(), 1U);
}

TEST_F(TransactionShardTest, InitAbortsAnOpenTransactionWithAHigherEpoch) {
  for (const int16_t level : {int16_t{0}, int16_t{1}, int16_t{2}}) {
    level_ = level;
    start_at(4);
    add(producer(7, 4));
    EXPECT_EQ(init().error, kConcurrentTransactions);
    EXPECT_EQ(marker(), (TransactionMarker{producer(7, 5), false, 3, level == 2 ? int16_t{2} : int16_t{0}}));
    complete();
    EXPECT_EQ(init().producer, producer(7, 6));
    EXPECT_EQ(end(producer(7, 4), true).error, kProducerFenced);
  }
}

TEST_F(TransactionShardTest, TheTimeoutCountsFromTheFirstPartition) {
  const auto sender = init().producer;
  now_ += 10'000;
  add(sender);
  now_ += 1000;
  add(sender, {{"b", 0}});
  EXPECT_TRUE(shard_.timed_out(now_).empty());
  check_timeout();
  EXPECT_EQ(state().state, kOngoing);
  reload();
  EXPECT_EQ(shard_.timed_out(++now_), std::vector<std::string>{"t"});
  check_timeout();
  EXPECT_EQ(marker(), (TransactionMarker{producer(100, 1), false, 3, 2}));
  complete();
  EXPECT_EQ(end(sender, true).error, kInvalidTxnState);
  EXPECT_EQ(init(sender).producer, producer(100, 1));  // the producer may recover
}

TEST_F(TransactionShardTest, ATransactionTimesOutAfterTheWallClockStepsBack) {
  const auto state_at = [&](int64_t monotonic_ms) {
    shard_.check_deadlines(now_, Instant() + from_ms(monotonic_ms));
    check_timeout();
    return state().state;
  };
  const ProducerIdAndEpoch sender = init().producer;
  add(sender);
  now_ += 400;
  EXPECT_EQ(state_at(400), kOngoing);
  now_ -= 2000;
  add(sender, {{"b", 0}});
  EXPECT_EQ(state_at(1000), kOngoing);
  EXPECT_EQ(state_at(1001), kPrepareAbort);
  complete();

  add(init().producer);
  now_ -= 2000;  // before the first check, as on a new coordinator whose clock is behind
  EXPECT_EQ(state_at(2000), kOngoing);
  EXPECT_EQ(state_at(3000), kOngoing);
  EXPECT_EQ(state_at(3001), kPrepareAbort);
}

TEST_F(TransactionShardTest, InitReplacesAnIdWithoutEpochsLeft) {
  start_at(32765);
  EXPECT_EQ(init().producer, producer(7, 32766));
  EXPECT_EQ(init(producer(7, 32766)).producer, producer(100, 0));
  EXPECT_EQ(init(producer(7, 32766)).producer, producer(100, 0));
  level_ = 1;
  start_at(32766);
  add(producer(7, 32766));
  init();
  EXPECT_EQ(marker().producer, producer(7, 32767));
  complete();
  EXPECT_EQ(init().producer, producer(101, 0));
}

TEST_F(TransactionShardTest, EndTxnReplacesAnIdWithoutEpochsLeftAlsoAcrossLoads) {
  for (const int16_t level : {int16_t{0}, int16_t{2}}) {
    level_ = level;
    const auto last = producer(7, 32766), next = producer(next_id_, 0);
    start_at(32766);
    add(last);
    EXPECT_EQ(end(last, true).producer, next);
    reload();
    EXPECT_EQ(marker(), (TransactionMarker{producer(7, 32767), true, 3, 2}));
    EXPECT_EQ(add(next).error, kConcurrentTransactions);
    complete();
    EXPECT_EQ(end(last, true).producer, next);
    EXPECT_EQ(add(next).error, kNone);
    EXPECT_EQ(end(last, true).error, kInvalidProducerIdMapping);
  }
}

TEST_F(TransactionShardTest, OnlyIdleIdsExpire) {
  const auto expired = [&](WallMs after) { return shard_.expired("", 10, now_ + after, 100).tombstones; };
  const auto sender = init().producer;
  add(sender);
  EXPECT_TRUE(expired(1000).empty());
  end(sender, true);
  EXPECT_TRUE(expired(1000).empty());
  complete();
  EXPECT_TRUE(expired(99).empty());
  ASSERT_EQ(expired(100).size(), 1U);
  log_.push_back(expired(100).front());
  shard_.apply("u", state());
  EXPECT_EQ(shard_.expired("", 1, now_, 100).next, "u");
  reload();
  EXPECT_TRUE(shard_.ids().empty());
}

TEST_F(TransactionShardTest, TheFeatureLevelDecidesTheRecordVersion) {
  add(init().producer, {{"a", 0}, {"a", 1}, {"b", 0}});
  const TransactionMetadata written = state();
  EXPECT_EQ(log_.back().key, std::string("\0\0\0\1t", 5));
  EXPECT_EQ(log_.back().value->substr(0, 2), std::string("\0\1", 2));
  reload();
  EXPECT_EQ(state(), written);
  level_ = 0;
  store(written);
  EXPECT_EQ(log_.back().value->substr(0, 2), std::string(2, '\0'));
  reload();
  EXPECT_EQ(state().partitions, written.partitions);
  const CoordinatorRecord& last = log_.back();
  for (size_t size = 0; size < last.value->size(); ++size)
    EXPECT_FALSE(shard_.replay(as_bytes(last.key), as_bytes(*last.value).first(size))) << size;
}

}  // namespace
}  // namespace moldau
