#include "io/posix/posix_lane.h"

#include <algorithm>

#include "base/assert.h"
#include "io/process/free_memory.h"
#include "io/watched_call.h"

namespace moldau::io {
namespace {

constexpr Duration kPollEvery = std::chrono::microseconds(200);
constexpr int kMaxPolls = 32;      // before due timers run
constexpr int kMaxTimers = 32;     // in a turn
constexpr size_t kMostTasks = 32;  // in a letter
constexpr size_t kSendEvery = 16;  // tasks: others don't wait for the end of a long queue

constexpr Duration kReleaseEvery = std::chrono::seconds(5);

constexpr Duration kWindow = std::chrono::milliseconds(20);
constexpr Duration kMaxBorrowing = std::chrono::microseconds(500);
constexpr int kMinDemand = 3;  // in a window: being lendable costs one wake-up, and must save more

}  // namespace

// What stays with a thread when it changes lanes.
struct PosixLane::Thread {
  // Records a sleep. A thread is mostly idle if it has slept for a third of its last window.
  void woke(Instant fell_asleep, Instant now) {
    borrow_until = now + kMaxBorrowing;
    slept += now - fell_asleep;
    if (now - window_start < kWindow) return;
    mostly_idle = 3 * std::exchange(slept, {}) >= now - window_start;
    window_start = now;
  }

  const std::function<bool()>* done = nullptr;  // of run_until
  std::vector<PosixLane*> unwoken;              // lanes whose wake-up it has postponed
  Instant borrow_until;
  Instant window_start;
  Instant released_at;  // its free memory
  Duration slept{};
  bool mostly_idle = false;
};

thread_local PosixLane* PosixLane::current_ = nullptr;

PosixLane::PosixLane(int index, const Clock& clock) : index_(index), clock_(clock) {}

void PosixLane::join(std::span<Lane* const> data_lanes, StallWatch& watch) {
  data_lanes_ = data_lanes;
  stall_watch_ = &watch;
}

void PosixLane::post(Task task) {
  if (inside()) return queue_.push(std::move(task));
  if (current_) return current_->write_to(*this, std::move(task));
  post_now(std::move(task));
}

void PosixLane::post_now(Task task) {
  auto letter = std::make_unique<Letter>();
  letter->first = std::move(task);
  if (mailbox_.push(std::move(letter))) wake();
}

void PosixLane::wake() {
  int state = state_.load();
  while (state == kAsleep || state == kLendable) {
    if (state_.compare_exchange_weak(state, kAwake)) return poller_.wake();
  }
}

void PosixLane::write_to(PosixLane& to, Task task) {
  const auto index = static_cast<size_t>(to.index_);
  if (outboxes_.size() <= index) outboxes_.resize(index + 1);
  Outbox& outbox = outboxes_[index];
  if (outbox.letter && outbox.to != &to) send(outbox);  // a lane of another runtime
  if (!outbox.letter) {
    outbox.to = &to;
    outbox.letter = std::make_unique<Letter>();
    outbox.letter->first = std::move(task);
    written_.push_back(to.index_);
    return;
  }
  if (outbox.letter->more.empty()) outbox.letter->more.reserve(kMostTasks - 1);
  outbox.letter->more.push_back(std::move(task));
  if (outbox.letter->more.size() == kMostTasks - 1) send(outbox);
}

void PosixLane::send(Outbox& outbox) {
  if (!outbox.letter || !outbox.to->mailbox_.push(std::move(outbox.letter))) return;
  if (!postpone_wake(*outbox.to)) outbox.to->wake();
}

bool PosixLane::postpone_wake(PosixLane& to) {
  if (data_lanes_.empty() || to.data_lanes_.data() != data_lanes_.data() || !thread_->mostly_idle)
    return false;
  const int state = to.state_.load();
  if (state == kAsleep || state == kLendable) to.demand_.fetch_add(1, std::memory_order_relaxed);
  if (state != kLendable) return false;
  thread_->unwoken.push_back(&to);
  return true;
}

void PosixLane::send_all() {
  for (const int index : written_) send(outboxes_[static_cast<size_t>(index)]);
  written_.clear();
  if (thread_->unwoken.empty() || clock_.now() < thread_->borrow_until) return;
  for (PosixLane* lane : thread_->unwoken) lane->wake();
  thread_->unwoken.clear();
}

Timer PosixLane::at(Instant when, Task task) {
  ASSERT(inside(), "a timer is made on its lane");
  return timers_.add(when, std::move(task));
}

PosixLane& PosixLane::enter(Thread& thread) {
  current_ = this;
  thread_ = &thread;
  WatchedCall::watch_this_thread(stall_watch_, static_cast<size_t>(index_));
  return *this;
}

void PosixLane::leave() {
  current_->thread_ = nullptr;
  current_ = nullptr;
  WatchedCall::watch_this_thread(nullptr, 0);
}

void PosixLane::run_queued() {
  for (size_t n = queue_.size(); n > 0; --n) {
    queue_.pop()();
    if (n % kSendEvery == 0) send_all();
  }
}

void PosixLane::turn() {
  const size_t own = queue_.size();
  mailbox_.take(queue_);
  hops_.store(hops() + static_cast<int64_t>(queue_.size() - own), std::memory_order_relaxed);
  run_queued();
  send_all();
}

PosixLane& PosixLane::after_turn() {
  if (has_tasks()) {
    const Instant now = clock_.now();
    if (now - polled_at_ >= kPollEvery) {
      poller_.collect(false);
      take_events(now);
    }
    return *this;
  }
  if (thread_->unwoken.empty()) return thread_->done && (*thread_->done)() ? *this : sleep();
  PosixLane& other = *thread_->unwoken.back();
  thread_->unwoken.pop_back();
  return borrow(other);
}

PosixLane& PosixLane::sleep() {
  Thread& thread = *thread_;
  const Instant fell_asleep = clock_.now();
  // Otherwise a thread would keep what it has needed once, as for a change of thousands of leaders.
  if (thread.mostly_idle && fell_asleep - thread.released_at >= kReleaseEvery) {
    thread.released_at = fell_asleep;
    release_free_memory();
  }
  set_kernel_timer(fell_asleep);
  state_.store(lendable_ ? kLendable : kAsleep);  // T1
  poller_.collect(!needs_thread());               // T2
  const Instant now = clock_.now();
  thread.woke(fell_asleep, now);
  const int state = state_.exchange(kAwake);  // T3
  if (state >= 0) return static_cast<PosixLane*>(data_lanes_[static_cast<size_t>(state)])->enter(thread);
  enter(thread).take_events(now);
  return *this;
}

PosixLane& PosixLane::borrow(PosixLane& other) {
  Thread& thread = *thread_;
  int state = kLendable;
  if (!other.state_.compare_exchange_strong(state, index_)) {  // B1
    if (other.needs_thread()) other.wake();
    return *this;
  }
  other.enter(thread);
  Instant now;
  do {
    other.turn();
    now = clock_.now();
  } while (other.has_tasks() && now < thread.borrow_until);
  other.set_kernel_timer(now);
  const bool tasks_left = !other.queue_.empty();
  state = index_;
  if (!other.state_.compare_exchange_strong(state, kLendable)) {  // B2
    other.take_events(now);                                       // those that woke its thread
    return other;
  }
  if (tasks_left || other.needs_thread()) other.wake();  // B3
  return enter(thread);
}

// Sockets come before timers, so that a timeout does not overtake a response that has arrived.
void PosixLane::take_events(Instant now) {
  polled_at_ = now;
  const bool timer_due = timers_.next() <= now;
  for (int polls = 1; poller_.dispatch() && timer_due && polls < kMaxPolls; ++polls) poller_.collect(false);
  if (timer_due) queue_.push([this, now] { timers_.run_due(now, kMaxTimers); });
  if (now - window_start_ < kWindow) return;
  lendable_ = demand_.exchange(0, std::memory_order_relaxed) / kMinDemand >= (now - window_start_) / kWindow;
  window_start_ = now;
}

void PosixLane::set_kernel_timer(Instant now) {
  poller_.wake_at(std::min(timers_.next(), lendable_ ? window_start_ + kWindow : Instant::max()), now);
}

void PosixLane::run_thread() {
  Thread thread;
  PosixLane* lane = &enter(thread);
  while (!lane->finishing_.load(std::memory_order_acquire)) {
    lane->turn();
    lane = &lane->after_turn();
  }
  thread.borrow_until = {};  // the next turn wakes the lanes that it has not borrowed
  do {
    lane->turn();
  } while (lane->has_tasks());
  leave();
}

void PosixLane::run_until(const std::function<bool()>& done) {
  ASSERT(data_lanes_.empty(), "the thread keeps this lane");
  Thread thread;
  thread.done = &done;
  enter(thread);
  while (!done()) {
    turn();
    after_turn();
  }
  leave();
}

void PosixLane::finish() {
  finishing_.store(true);
  wake();
}

void PosixLane::drop_tasks() {
  poller_.drop_waits();
  mailbox_.take(queue_);
  while (!queue_.empty()) queue_.pop(), mailbox_.take(queue_);
}

}  // namespace moldau::io
