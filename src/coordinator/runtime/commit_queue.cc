#include "coordinator/runtime/commit_queue.h"

#include <algorithm>
#include <utility>

namespace moldau {

void CommitQueue::add(Offset end, bool needs_lease, Callback callback) {
  const Instant now = lane_.clock().now();
  entries_.push_back({end, needs_lease, now, now + timeout_, std::move(callback)});
}

void CommitQueue::release() {
  if (std::exchange(releasing_, true)) return;
  const auto keep = shared_from_this();
  bool lacks_lease = false;
  while (!entries_.empty()) {
    // The partition stops leading before close() is called. A follower's high watermark covers another leader's records.
    const bool committed = partition_->leads() && entries_.front().end <= partition_->high_watermark();
    // A broker that misses a failover of the controller is fenced although followers fetch, so an earlier fetch proves too little.
    lacks_lease = committed && entries_.front().needs_lease &&
                  partition_->role().may_be_replaced(entries_.front().added);
    const bool succeeds = committed && !lacks_lease;
    if (!succeeds && entries_.front().deadline > lane_.clock().now()) break;
    Callback callback = std::move(entries_.front().callback);
    entries_.pop_front();
    callback(succeeds ? ErrorCode::kNone : ErrorCode::kCoordinatorNotAvailable);
  }
  releasing_ = false;
  if (entries_.empty()) return timer_.cancel();
  // Idle followers fetch again once their waiting fetch ends. That does not reach the partition, so nothing announces a new lease.
  if (lacks_lease) partition_->role().watches().release_fetches();
  constexpr Duration kLeasePoll = std::chrono::milliseconds(50);
  const Instant poll = lacks_lease ? lane_.clock().now() + kLeasePoll : Instant::max();
  timer_ = lane_.at(std::min(entries_.front().deadline, poll), [this] { release(); });
}

void CommitQueue::close() {
  timer_.cancel();
  for (Entry& entry : std::exchange(entries_, {})) entry.callback(ErrorCode::kNotCoordinator);
}

// The partition is in the middle of a call, so callbacks have to run in a later task.
void CommitQueue::on_growth() {
  if (entries_.empty()) return;
  if (partition_->role().is_cut_off())  // their clients should look for the next coordinator
    for (Entry& entry : entries_) entry.deadline = lane_.clock().now();
  lane_.post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->release();
  });
}

}  // namespace moldau
