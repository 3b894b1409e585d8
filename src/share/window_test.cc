#include "share/window.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace moldau::delivery {
namespace {

using namespace std::chrono_literals;
using Type = AcknowledgeType;

constexpr Holder kAnn{1}, kBob{2};

class WindowTest : public testing::Test {
 protected:
  WindowTest() {
    load({.start_offset = Offset(0)});
    for (int64_t first = 0; first < 40; first += 8) log_.push_back({Offset(first), Offset(first + 8)});
  }

  void load(const ShareState& state) { window_.emplace(rules_, counts_, state, Offset(3)); }
  // "first-last/count" for each acquired range
  std::string fetch(Holder holder, int64_t max_records, bool record_limit = false, int64_t batch_size = 500) {
    const auto wanted = window_->wanted(max_records);
    if (!wanted) return "";
    std::string text;
    for (const AcquiredRange& range :
         window_->acquire({holder, max_records, batch_size, record_limit}, wanted->first, log_, now_))
      text += fmt::format("{}{}-{}/{}", text.empty() ? "" : " ", range.first.value, range.last.value,
                          range.delivery_count);
    return text;
  }
  ErrorCode ack(Holder holder, int64_t first, int64_t last, std::vector<Type> types) {
    const Acknowledgement batch{Offset(first), Offset(last), std::move(types)};
    const auto result = window_->acknowledge(holder, {&batch, 1}, now_);
    return result ? ErrorCode::kNone : result.error().code;
  }
  ShareState store() {
    ShareState state = window_->begin_write();
    window_->end_write(true);
    return state;
  }
  void release(Holder holder) {
    window_->release(holder, now_);
    store();
  }

  Rules rules_;
  RecordCounts counts_;
  std::optional<Window> window_;
  std::vector<LogBatch> log_;
  Instant now_;
};

TEST_F(WindowTest, BatchModeCompletesBatchesAndRecordLimitDoesNot) {
  EXPECT_EQ(fetch(kAnn, 3), "0-7/1");
  EXPECT_EQ(fetch(kBob, 3, true), "8-10/1");
  EXPECT_EQ(fetch(kAnn, 100, false, 10), "11-23/1 24-39/1");
  EXPECT_EQ(fetch(kBob, 100), "");
  EXPECT_FALSE(window_->has_changes());
}

TEST_F(WindowTest, InitialOffsetIsStoredBeforeDelivery) {
  load({});
  EXPECT_EQ(fetch(kAnn, 1), "");
  EXPECT_EQ(store().start_offset, Offset(3));
  EXPECT_EQ(fetch(kAnn, 1), "3-7/1");
}

TEST_F(WindowTest, WriteHasTheNewStartOffsetAndOnlyLaterChanges) {
  fetch(kAnn, 8);
  ack(kAnn, 0, 4, {Type::kAccept, Type::kGap, Type::kRelease, Type::kReject, Type::kRenew});
  EXPECT_EQ(store(), (ShareState{.start_offset = Offset(2),
                                 .delivery_complete_count = 1,
                                 .batches = {{Offset(2), Offset(2), DeliveryState::kAvailable, 1},
                                             {Offset(3), Offset(3), DeliveryState::kArchived, 1}}}));
  EXPECT_EQ(fetch(kBob, 2, true), "2-2/2 8-8/1");
}

TEST_F(WindowTest, RefusedAcknowledgementChangesNothing) {
  EXPECT_EQ(ack(kAnn, 0, 0, {Type::kAccept}), ErrorCode::kInvalidRecordState);
  fetch(kAnn, 8);
  fetch(kBob, 8);
  EXPECT_EQ(ack(kAnn, 0, 8, {Type::kAccept}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(ack(kBob, 8, INT64_MAX, {Type::kAccept}), ErrorCode::kInvalidRequest);
  rules_.renewals = false;
  EXPECT_EQ(ack(kAnn, 0, 1, {Type::kAccept, Type::kRenew}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(window_->count(DeliveryState::kAcquired), 16);
  EXPECT_EQ(ack(kAnn, INT64_MIN, 7, {Type::kAccept}), ErrorCode::kNone);
}

TEST_F(WindowTest, RenewedLockOutlastsItsNeighbours) {
  fetch(kAnn, 8);
  now_ += 20s;
  ack(kAnn, 2, 2, {Type::kRenew});
  EXPECT_TRUE(window_->expire(now_ += 10s));
  EXPECT_EQ(window_->next_deadline(), now_ + 20s);
  store();
  EXPECT_EQ(fetch(kBob, 7), "0-1/2 3-7/2");
}

TEST_F(WindowTest, AcceptanceOutlastsAFailedWriteAndItsLock) {
  fetch(kAnn, 8);
  ack(kAnn, 0, 7, {Type::kAccept});
  window_->begin_write();
  EXPECT_FALSE(window_->expire(now_ += 1min));
  window_->end_write(false);
  EXPECT_EQ(ack(kAnn, 0, 7, {Type::kAccept}), ErrorCode::kInvalidRecordState);  // success would confirm it
  EXPECT_EQ(store().start_offset, Offset(8));
  EXPECT_EQ(window_->next_deadline(), std::nullopt);
}

TEST_F(WindowTest, BadRecordDoesNotExhaustItsNeighbours) {
  for (const std::string_view expected : {"0-7/1", "0-7/2", "0-7/3", "0-3/4", "0-0/5"}) {
    EXPECT_EQ(fetch(kAnn, 8), expected);
    release(kAnn);
  }
  EXPECT_EQ(counts_.exhausted, 1);
  EXPECT_EQ(fetch(kAnn, 8), "1-1/5");
}

TEST_F(WindowTest, FullWindowOnlyRedelivers) {
  rules_.max_locks = 10;
  EXPECT_EQ(fetch(kAnn, 100), "0-15/1");
  ack(kAnn, 1, 15, {Type::kAccept});
  release(kAnn);
  EXPECT_EQ(fetch(kBob, 100), "0-0/2");
  ack(kBob, 0, 0, {Type::kAccept});
  store();
  EXPECT_EQ(fetch(kBob, 100, true), "16-25/1");
}

TEST_F(WindowTest, HugeBatchIsAcquiredInParts) {
  log_ = {{Offset(0), Offset(1'000'000)}};
  EXPECT_EQ(fetch(kAnn, INT32_MAX), "0-21999/1");
}

TEST_F(WindowTest, GapsBetweenStoredBatchesAreDelivered) {
  load({.start_offset = Offset(1),
        .batches = {{Offset(3), Offset(4), DeliveryState::kAcknowledged, 1},
                    {Offset(6), Offset(6), DeliveryState::kAvailable, 1}}});
  EXPECT_EQ(fetch(kAnn, 1), "1-2/1 5-5/1 6-6/2 7-7/1");
}

TEST_F(WindowTest, CompactedOffsetsAndMarkersTakeNoLocks) {
  log_ = {{Offset(5000), Offset(5002)}, {Offset(9000), Offset(9001)}, {Offset(9001), Offset(9002), false}};
  EXPECT_EQ(fetch(kAnn, 3), "5000-5001/1 9000-9000/1");
  ack(kAnn, 5000, 5001, {Type::kAccept});
  ack(kAnn, 9000, 9000, {Type::kAccept});
  EXPECT_EQ(store().start_offset, Offset(9002));
}

TEST_F(WindowTest, DeadLetterOutlastsTheDeletionOfItsRecord) {
  rules_.dead_letters = true;
  fetch(kAnn, 1, true);
  ack(kAnn, 0, 0, {Type::kReject});
  EXPECT_TRUE(window_->due_dead_letters(9).empty());
  window_->skip(Offset(0), Offset(20));
  load(store());
  ASSERT_EQ(window_->due_dead_letters(9).size(), 1U);
  EXPECT_TRUE(window_->due_dead_letters(9).front().rejected);
  window_->archive({{Offset(0), Offset(1)}});
  EXPECT_EQ(store().start_offset, Offset(20));
}

TEST_F(WindowTest, BackoffDoublesUpToItsLimit) {
  rules_.backoff = 1s;
  rules_.max_backoff = 3s;
  log_ = {{Offset(0), Offset(1)}};
  for (const Duration delay : {1s, 2s, 3s, 3s}) {
    EXPECT_NE(fetch(kAnn, 1), "");
    release(kAnn);
    EXPECT_EQ(fetch(kAnn, 1), "");
    EXPECT_EQ(window_->next_deadline(), now_ + delay);
    window_->expire(now_ += delay);
  }
}

TEST_F(WindowTest, RecognizesResetOffsets) {
  fetch(kAnn, 8);
  ack(kAnn, 1, 1, {Type::kAccept});
  ShareState stored = store();
  EXPECT_TRUE(window_->continues(stored));
  EXPECT_FALSE(window_->continues({}));
  EXPECT_FALSE(window_->continues({.start_offset = Offset(0)}));
  EXPECT_FALSE(window_->continues({.start_offset = Offset(5)}));
  ++stored.state_epoch;
  EXPECT_FALSE(window_->continues(stored));
}

}  // namespace
}  // namespace moldau::delivery
