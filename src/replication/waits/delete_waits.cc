#include "replication/waits/delete_waits.h"

namespace moldau {

void DeleteWaits::add(Offset needed, Instant deadline, Done done) {
  const auto wait = waits_.insert(waits_.end(), Wait{needed, std::move(done), {}});
  wait->timer = lane_.at(deadline, [this, wait] {
    complete(wait, {ErrorCode::kRequestTimedOut, reached_()});
  });
}

void DeleteWaits::release() {
  if (empty()) return;
  const Offset reached = reached_();
  for (auto next = waits_.begin(); next != waits_.end();) {
    const auto wait = next++;
    if (wait->needed <= reached) complete(wait, {ErrorCode::kNone, reached});
  }
}

void DeleteWaits::abandon() {
  while (!empty()) complete(waits_.begin(), {ErrorCode::kNotLeaderOrFollower, Offset(-1)});
}

void DeleteWaits::complete(Waits::iterator wait, const ports::DeleteAnswer& answer) {
  lane_.post([done = std::move(wait->done), answer]() mutable { done(answer); });
  waits_.erase(wait);
}

}  // namespace moldau
