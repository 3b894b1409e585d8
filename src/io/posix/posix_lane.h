// PosixLane: a mailbox, a queue, timers and a poller, held by one thread at a time.
//
// One turn: take the mail, run what is queued (what that posts here runs in the next turn), and send what it has posted to
// other lanes. A lane without tasks then sleeps in its poller. A lane with tasks polls only every kPollEvery.
//
// Borrowing. Waking a thread costs more than most tasks. So a mostly idle thread that has sent tasks to a sleeping data lane
// does not wake that lane's thread. When its own lane has nothing left to do, it borrows the other lane and runs the tasks.
// If the sleeping thread wakes meanwhile, it takes the borrower's lane, and the borrower keeps the borrowed one. No thread
// ever waits for another.
//
// `state_` says who holds the lane:
//
//   kAwake     its thread holds it, or has been woken and will
//   kAsleep    its thread sleeps
//   kLendable  its thread sleeps, and another may borrow the lane
//   n >= 0     its thread sleeps, and the thread of lane n has borrowed it. Nobody holds lane n, which stays kAwake.
//
//   its thread  T1  store kAsleep or kLendable
//               T2  unless there is mail or finish() was called: sleep
//               T3  exchange for kAwake. If it was n: go on with lane n.
//   a sender    S1  push a letter. Done, unless the mailbox was empty.
//               S2  change kAsleep or kLendable to kAwake, and wake the poller. Or, if kLendable: B1 or S2 later.
//   a borrower  B1  change kLendable to n, and run turns. If the change fails and there is mail: S2.
//               B2  change n to kLendable. If that fails, T3 has happened: go on with the borrowed lane.
//               B3  if tasks are left, there is mail or finish() was called: S2
//
// Invariants
//   L1  No wake-up is lost. All steps are sequentially consistent. So either T2 or B3 sees the letter, or S2 sees the state
//       that T1 or B2 has stored.
//   L2  A lane passes between threads only through `state_`, which orders their accesses. From T1 to T3, and after B2, a
//       thread uses only the lane's atomics and Poller::collect() or wake(). From B1 to B2 it does not touch lane n.
//   L3  The kernel timer of a lendable lane expires within kWindow. So a task that blocks, on a stalled disk for example,
//       delays the borrower's own lane and any postponed S2 by at most that.
//   L4  A lane is lendable only while other lanes often find it asleep, so L3 does not wake an idle node.
//   L5  A thread borrows and postpones S2 only until kMaxBorrowing after it woke, and only if it was mostly idle in its last
//       window. So busy lanes run in parallel.
#pragma once
#include <atomic>
#include <span>
#include <vector>

#include "io/lane.h"
#include "io/mailbox.h"
#include "io/posix/open_sockets.h"
#include "io/posix/poller.h"
#include "io/timer_queue.h"

namespace moldau::io {

class StallWatch;

class PosixLane final : public Lane {
 public:
  PosixLane(int index, const Clock& clock);

  int index() const override { return index_; }
  bool inside() const override { return current_ == this; }
  void post(Task task) override;
  Timer at(Instant when, Task task) override;
  const Clock& clock() const override { return clock_; }
  int64_t hops() const override { return hops_.load(std::memory_order_relaxed); }

  static PosixLane* current() { return current_; }  // null outside any lane
  // From another thread. Unlike post() from a lane, it sends the task at once, ahead of what that lane has batched.
  void post_now(Task task);

  // Before any lane runs. The lane is one of `data_lanes`, which may borrow each other, and `watch` sees its file calls.
  void join(std::span<Lane* const> data_lanes, StallWatch& watch);
  // Runs on the calling thread until finish(): then what is queued, what that queues, and no more. The threads of data lanes
  // may swap lanes, so finish all of these before joining a thread.
  void run_thread();
  // Runs on the calling thread until `done`, which is asked before every turn and every sleep. May be called again.
  void run_until(const std::function<bool()>& done);
  void finish();  // from any thread
  // Destroys what is queued and what waits for sockets; only while no thread runs the lane. All lanes do it
  // before the first of them goes: what one of them drops may be a socket of another.
  void drop_tasks();

  // For what belongs to this lane: used from inside, or while no thread runs the lane.
  OpenSockets& sockets() { return sockets_; }
  Poller& poller() { return poller_; }

 private:
  static constexpr int kAwake = -1, kAsleep = -2, kLendable = -3;

  struct Thread;
  struct Outbox {
    PosixLane* to = nullptr;
    std::unique_ptr<Letter> letter;
  };

  PosixLane& enter(Thread& thread);
  static void leave();
  void turn();
  void run_queued();
  bool has_tasks() const { return !queue_.empty() || !mailbox_.empty(); }
  bool needs_thread() const { return !mailbox_.empty() || finishing_.load(); }
  // These three return the lane that the calling thread holds afterwards.
  PosixLane& after_turn();
  PosixLane& sleep();
  PosixLane& borrow(PosixLane& other);
  void take_events(Instant now);
  void set_kernel_timer(Instant now);
  void wake();

  void write_to(PosixLane& to, Task task);
  void send(Outbox& outbox);
  void send_all();
  bool postpone_wake(PosixLane& to);

  static thread_local PosixLane* current_;

  const int index_;
  const Clock& clock_;
  std::span<Lane* const> data_lanes_;  // empty if the lane neither borrows nor is borrowed
  StallWatch* stall_watch_ = nullptr;

  Mailbox mailbox_;
  alignas(64) std::atomic<int> state_{kAwake};
  std::atomic<int> demand_{0};  // how often possible borrowers have found the lane asleep in this window
  std::atomic<bool> finishing_{false};

  // The rest belongs to the thread that holds the lane.
  alignas(64) Thread* thread_ = nullptr;
  std::atomic<int64_t> hops_{0};  // others only read it
  TimerQueue timers_;
  TaskRing queue_;
  OpenSockets sockets_;
  Poller poller_{queue_};
  std::vector<Outbox> outboxes_;  // by the receiver's index
  std::vector<int> written_;      // those with a letter
  Instant polled_at_;
  Instant window_start_;
  bool lendable_ = false;  // in this window
};

}  // namespace moldau::io
