#include "tiered/upload/driver/transfer_limits.h"

#include <algorithm>
#include <utility>

namespace moldau::tiered {

struct TransferSlots::Holder {
  Holder(TransferSlots& owner, io::Task task) : slots(owner), granted(std::move(task)) {}
  ~Holder() {
    if (granted) return;
    --slots.used_;
    slots.schedule();
  }

  TransferSlots& slots;
  io::Task granted;  // empty once it has the slot
};

void TransferSlots::set_limit(int limit) {
  limit_ = limit;
  schedule();
}

TransferSlots::Ticket TransferSlots::take(io::Task granted) {
  auto holder = std::make_shared<Holder>(*this, std::move(granted));
  waiting_.push_back(holder);
  schedule();
  return holder;
}

void TransferSlots::schedule() {
  if (used_ >= limit_ || waiting_.empty() || std::exchange(scheduled_, true)) return;
  lane_.post(lifetime_.guard([this] {
    while (used_ < limit_ && !waiting_.empty()) {
      const std::shared_ptr<Holder> holder = waiting_.front().lock();
      waiting_.pop_front();
      if (!holder) continue;
      ++used_;
      std::exchange(holder->granted, nullptr)();
    }
    scheduled_ = false;
  }));
}

void CopyQuota::set_rate(int64_t bytes_per_second) {
  refill();
  rate_ = static_cast<double>(bytes_per_second);
  release();
}

void CopyQuota::pace(int64_t bytes, io::Task resume) {
  waiting_.emplace_back(bytes, std::move(resume));
  release();
}

void CopyQuota::refill() {
  const Instant now = lane_.clock().now();
  const double seconds = static_cast<double>((now - std::exchange(refilled_, now)).count()) / 1e9;
  credit_ = std::min(rate_, credit_ + rate_ * seconds);
}

void CopyQuota::release() {
  refill();
  while (credit_ >= 0 && !waiting_.empty()) {
    credit_ -= static_cast<double>(waiting_.front().first);
    io::Task resume = std::move(waiting_.front().second);
    waiting_.pop_front();
    resume();
  }
  if (waiting_.empty()) return timer_.cancel();
  timer_ = lane_.after(from_seconds(-credit_ / rate_) + std::chrono::milliseconds(1), [this] { release(); });
}

}  // namespace moldau::tiered
