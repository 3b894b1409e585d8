#include "replication/waits/ack_waits.h"

#include <algorithm>
#include <utility>

namespace moldau {

static_assert(AckPolicy::kWholeIsr == ports::kWholeIsr);

void AckWaits::add(const Request& request, ports::AppendOutcome outcome, Done done) {
  const Instant deadline = lane_.clock().now() + from_ms(request.timeout_ms);
  if (!timer_ || deadline < timer_at_) {
    timer_at_ = deadline;
    timer_ = lane_.at(deadline, [this] { expire(); });
  }
  // Nearly always at the end: only a duplicate batch waits for an earlier offset.
  std::deque<Wait>& queue = queues_[request.policy];
  auto at = queue.end();
  while (at != queue.begin() && std::prev(at)->end > request.end) --at;
  queue.insert(at, {request.end, deadline, std::move(outcome), std::move(done)});
  ++size_;
}

void AckWaits::release(const Leader& leader) {
  if (size_ == 0) return;
  std::vector<Wait> decided;
  for (auto& [policy, queue] : queues_) {
    while (!queue.empty()) {
      const std::optional<ErrorCode> result = policy.decide(leader, queue.front().end);
      if (!result) break;
      queue.front().outcome.error = *result;
      decided.push_back(std::move(queue.front()));
      queue.pop_front();
    }
  }
  complete(std::move(decided));
}

void AckWaits::abandon(const ports::KnownLeader& leader) {
  std::vector<Wait> all;
  for (auto& [policy, queue] : std::exchange(queues_, {})) {
    for (Wait& wait : queue) {
      wait.outcome.error = ErrorCode::kNotLeaderOrFollower;
      wait.outcome.leader = leader;
      all.push_back(std::move(wait));
    }
  }
  complete(std::move(all));
}

void AckWaits::expire() {
  const Instant now = lane_.clock().now();
  std::vector<Wait> expired;
  timer_at_ = Instant::max();
  for (auto& [policy, queue] : queues_) {
    for (Wait& wait : std::exchange(queue, {})) {
      if (wait.deadline <= now) {
        wait.outcome.error = ErrorCode::kRequestTimedOut;
        expired.push_back(std::move(wait));
      } else {
        timer_at_ = std::min(timer_at_, wait.deadline);
        queue.push_back(std::move(wait));
      }
    }
  }
  timer_.cancel();
  if (timer_at_ != Instant::max()) timer_ = lane_.at(timer_at_, [this] { expire(); });
  complete(std::move(expired));
}

// In a task of its own, so that the callbacks find the partition at rest.
void AckWaits::complete(std::vector<Wait> waits) {
  if (waits.empty()) return;
  size_ -= waits.size();
  if (size_ == 0) timer_.cancel();
  lane_.post([waits = std::move(waits)]() mutable {
    for (Wait& wait : waits) wait.done(std::move(wait.outcome));
  });
}

}  // namespace moldau
