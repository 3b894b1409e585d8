// Random members, failed writes and leader changes, checked offset by offset.
#include <gtest/gtest.h>

#include <random>
#include <set>
#include <utility>

#include "share/testdata/model_coordinator.h"
#include "share/window.h"

namespace moldau::delivery {
namespace {

class WindowScenario {
 public:
  explicit WindowScenario(uint64_t seed) : random_(seed) {
    rules_.dead_letters = true;
    rules_.delivery_limit = 2 + below(5);
    rules_.max_locks = 5 + below(40);
    rules_.backoff = from_ms(below(2) * 1000);
    for (Offset next(0); next < Offset(150); next = log_.back().end) {
      const Offset first = next + (below(5) == 0 ? below(9) : 0);
      log_.push_back({first, first + 1 + below(7), below(6) != 0});
      for (Offset offset = first; log_.back().deliverable && offset < log_.back().end; ++offset)
        records_.insert(offset);
    }
    change_leader();
  }

  void run() {
    for (int step = 0; coordinator_.start < log_.back().end && !testing::Test::HasFailure(); ++step) {
      ASSERT_LT(step, 50'000) << "some records never finish";
      const Holder member(1 + random_() % 3);
      switch (below(8)) {
        case 0: fetch(member); break;
        case 1:
        case 2: acknowledge(member); break;
        case 3: send_dead_letters(); break;
        case 4: disturb(member); break;
        default: write();
      }
    }
  }

 private:
  struct Lock {
    Holder holder;
    Instant until;
  };

  int below(int bound) { return static_cast<int>(random_() % static_cast<uint64_t>(bound)); }

  void change_leader() {
    if (write_ && below(2) == 0) store();
    write_.reset();
    locks_.clear();
    unwritten_.clear();
    window_.emplace(rules_, counts_, coordinator_.read(), Offset(0));
  }

  void disturb(Holder member) {
    if (below(15) == 0) return change_leader();
    if (below(5) == 0) {
      window_->release(member, now_);
      std::erase_if(locks_, [&](const auto& lock) { return lock.second.holder == member; });
    }
    window_->expire(now_ += from_ms(below(9000)));
    std::erase_if(locks_, [&](const auto& lock) { return lock.second.until <= now_; });
    EXPECT_EQ(window_->count(DeliveryState::kAcquired), std::ssize(locks_));
  }

  void fetch(Holder member) {
    const Demand demand{member, 1 + below(12), below(9), below(2) == 0};
    const auto wanted = window_->wanted(demand.max_records);
    if (!wanted) return;
    const int64_t before = std::ssize(locks_);
    for (const AcquiredRange& range : window_->acquire(demand, wanted->first, log_, now_)) {
      EXPECT_LE(range.delivery_count, rules_.delivery_limit);
      for (Offset offset = range.first; offset <= range.last; ++offset) {
        EXPECT_TRUE(records_.contains(offset));
        EXPECT_FALSE(confirmed_.contains(offset) || dead_letters_.contains(offset));
        EXPECT_TRUE(locks_.emplace(offset, Lock{member, now_ + rules_.lock_duration}).second);
      }
    }
    EXPECT_TRUE(!demand.record_limit || std::ssize(locks_) - before <= demand.max_records);
  }

  void acknowledge(Holder member) {
    if (locks_.empty()) return;
    const Offset first = std::next(locks_.begin(), below(static_cast<int>(locks_.size())))->first;
    Acknowledgement batch{first, first + below(4), {}};
    bool holds_all = true;
    for (Offset offset = first; offset <= batch.last; ++offset) {
      batch.types.push_back(static_cast<AcknowledgeType>(1 + below(4)));
      holds_all = holds_all && locks_.contains(offset) && locks_[offset].holder == member;
    }
    ASSERT_EQ(window_->acknowledge(member, {&batch, 1}, now_).has_value(), holds_all);
    for (Offset offset = first; holds_all && offset <= batch.last; ++offset) {
      const AcknowledgeType type = batch.types[static_cast<size_t>(offset - first)];
      locks_[offset].until = now_ + rules_.lock_duration;
      if (type != AcknowledgeType::kRenew) locks_.erase(offset);
      if (type != AcknowledgeType::kAccept) continue;
      accepted_.insert(offset);
      unwritten_.insert(offset);
    }
  }

  void send_dead_letters() {
    for (const Window::Undeliverable& due : window_->due_dead_letters(5)) {
      for (Offset offset = due.first; offset < due.end; ++offset) dead_letters_.insert(offset);
      if (below(4) != 0) window_->archive({{due.first, due.end}});
    }
  }

  void write() {
    if (!write_) {
      if (window_->has_changes()) write_ = window_->begin_write();
      writing_ = std::exchange(unwritten_, {});
      return;
    }
    const bool succeeds = below(4) != 0;
    if (succeeds || below(2) == 0) store();
    if (succeeds) confirmed_.merge(writing_);
    window_->end_write(succeeds);
    write_.reset();
    EXPECT_TRUE(window_->continues(coordinator_.read()));
  }

  void store() {
    EXPECT_GE(write_->start_offset, coordinator_.start);
    for (Offset offset = coordinator_.start; offset < write_->start_offset; ++offset)
      EXPECT_TRUE(!records_.contains(offset) || accepted_.contains(offset) || dead_letters_.contains(offset));
    coordinator_.write(*write_);
    const auto is_finished = [](const StateBatch& batch) {
      return batch.state == DeliveryState::kAcknowledged || batch.state == DeliveryState::kArchived;
    };
    EXPECT_EQ(write_->delivery_complete_count,
              std::ranges::count_if(coordinator_.read().batches, is_finished));
  }

  std::mt19937_64 random_;
  Rules rules_;
  RecordCounts counts_;
  std::vector<LogBatch> log_;
  test::ModelCoordinator coordinator_;
  std::optional<Window> window_;
  std::optional<ShareState> write_;
  Instant now_;
  std::map<Offset, Lock> locks_;
  std::set<Offset> records_, accepted_, unwritten_, writing_, confirmed_, dead_letters_;
};

TEST(WindowProperties, EveryRecordIsAcceptedOrDeadLettered) {
  for (uint64_t seed = 1; seed <= 500 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    WindowScenario(seed).run();
  }
}

}  // namespace
}  // namespace moldau::delivery
