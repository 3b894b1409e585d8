#include "replication/replica/cleaning_run.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

#include "log/log.h"

namespace moldau {
namespace {

constexpr int64_t kTurnBytes = 4 << 20;  // some 10 ms of a thread of the pool
constexpr int64_t kLeastBytes = 16 << 10;
constexpr double kTurnsPerSecond =
    4;  // where a rate is set: none moves more than a quarter of a second's share
constexpr auto kLookAgain = std::chrono::milliseconds(5);  // for readers of old segments to end
constexpr double kLongestPause = 3600;
constexpr Duration kRateCheckInterval = std::chrono::seconds(1);

}  // namespace

void CleaningRun::start() {
  turn();
}

void CleaningRun::stop() {
  stopping_ = true;
  if (in_pool_ || !done_) return;
  timer_.cancel();
  turn();
}

void CleaningRun::wait(Duration delay) {
  timer_ = lane_.after(delay, [this] { turn(); });
}

void CleaningRun::turn() {
  using Turn = LogCleaning::Turn;
  if (stopping_) cleaning_->stop();
  if (cleaning_->turn() == Turn::kLane || cleaning_->turn() == Turn::kWait) log_.advance_cleaning(*cleaning_);
  switch (cleaning_->turn()) {
    case Turn::kPool: return pool_turn();
    case Turn::kLane:
    case Turn::kWait: return wait(kLookAgain);
    case Turn::kOver: break;
  }
  const auto cleaning = cleaning_;  // `done` may destroy this run
  std::exchange(done_, {})(*cleaning);
}

void CleaningRun::pool_turn() {
  const Instant now = lane_.clock().now();
  const double rate = std::max(rate_->load(std::memory_order_relaxed), 1.0);
  const Instant earliest =
      last_turn_ + from_seconds(std::min(static_cast<double>(last_moved_) / rate, kLongestPause));
  if (now < earliest && !stopping_) return wait(std::min(earliest - now, kRateCheckInterval));
  const double share = std::min(rate / kTurnsPerSecond, static_cast<double>(kTurnBytes));
  const int64_t bytes = std::max(static_cast<int64_t>(share), kLeastBytes);
  in_pool_ = true;
  pool_.call(
      lane_, [cleaning = cleaning_.get(), bytes] { return cleaning->run(bytes); },
      lifetime_.guard([this, keep = cleaning_](int64_t moved) { after_pool(moved); }));
}

void CleaningRun::after_pool(int64_t moved) {
  in_pool_ = false;
  last_turn_ = lane_.clock().now();
  last_moved_ = moved;
  turn();
}

}  // namespace moldau
