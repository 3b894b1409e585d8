#include "log/state/producer_refusals.h"

#include <gtest/gtest.h>

#include <limits>

namespace moldau {
namespace {

struct ProducerRefusalsTest : ::testing::Test {
  static constexpr Duration kExpiration = std::chrono::hours(24);

  static SequencedBatch at(int32_t sequence, int64_t producer = 0, int16_t epoch = 0) {
    return {{ProducerId(producer), ProducerEpoch(epoch)}, sequence};
  }
  bool send(const SequencedBatch& batch) {
    const bool admitted = refusals.admits(batch, now, kExpiration);
    admitted ? refusals.on_appended(batch) : refusals.on_refused(batch, now);
    return admitted;
  }

  Instant now;
  ProducerRefusals refusals{now};
};

TEST_F(ProducerRefusalsTest, LaterBatchesWaitForARefusedOne) {
  now += kExpiration;
  constexpr int32_t kLast = std::numeric_limits<int32_t>::max();
  for (const auto& [first, second] : {std::pair{0, 1}, {70, 75}, {kLast, 0}}) {
    refusals.on_refused(at(first), now);
    EXPECT_FALSE(send(at(second)));
    EXPECT_FALSE(send(at(second)));
    EXPECT_TRUE(send(at(0, 1))) << "another producer";
    EXPECT_TRUE(send(at(0, 0, 1))) << "a new epoch";
    EXPECT_TRUE(send(at(first)));
    EXPECT_EQ(refusals.size(), 0U);
  }
}

TEST_F(ProducerRefusalsTest, ANewLeaderAdmitsOnlyTheStartOfARetry) {
  EXPECT_FALSE(send(at(71))) << "another broker has refused 70";
  EXPECT_FALSE(send(at(70)));
  EXPECT_FALSE(send(at(71)));
  EXPECT_TRUE(send(at(70)));
}

TEST_F(ProducerRefusalsTest, AProducerThatExpiredUnderThisLeaderNeedsNoRetry) {
  now += kExpiration;
  EXPECT_TRUE(send(at(70)));
}

TEST_F(ProducerRefusalsTest, AnAbandonedBatchStopsBlocking) {
  for (const auto& [sequence, wait] :
       {std::pair{70, ProducerRefusals::kRetryWait}, {0, std::chrono::seconds(3)}}) {
    refusals.on_refused(at(sequence), now);
    now += wait;
    EXPECT_FALSE(send(at(sequence + 1)));
    EXPECT_TRUE(send(at(sequence + 1)));
  }
}

TEST_F(ProducerRefusalsTest, AFullTableStaysSafeAndRecovers) {
  now += kExpiration;
  constexpr auto kExtra = static_cast<int64_t>(ProducerRefusals::kMaxProducers);
  for (int64_t producer = 0; producer <= kExtra; ++producer) refusals.on_refused(at(70, producer), now);
  EXPECT_EQ(refusals.size(), ProducerRefusals::kMaxProducers);
  EXPECT_FALSE(send(at(71, kExtra)));
  now += ProducerRefusals::kRetryWait;
  EXPECT_FALSE(send(at(71, 0)));
  EXPECT_FALSE(send(at(70, kExtra)));
  EXPECT_TRUE(send(at(70, kExtra)));
  refusals.remove_expired(now + kExpiration, kExpiration);
  EXPECT_EQ(refusals.size(), 0U);
}

}  // namespace
}  // namespace moldau
