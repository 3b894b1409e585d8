// Step: a group of tasks of an Assignment, and what follows when all have ended. Each task has a StepHold. Owner: the control lane.
#pragma once
#include <memory>
#include <utility>
#include <vector>

#include "io/lane.h"
#include "io/lifetime.h"
#include "replication/driver/replica_fetcher.h"

namespace moldau {

class StepHold;

class Step : public std::enable_shared_from_this<Step> {
 public:
  using Then = std::move_only_function<void(
      std::reference_wrapper<Step>)>;  // GCC 12 rejects Step&, as it is incomplete
  struct Order {
    BrokerId leader;
    io::Endpoint at;
    FollowOrder follow;
  };

  Step(io::Lane& lane, io::Lifetime::Watch owner, Then then)
      : lane_(lane), owner_(std::move(owner)), then_(std::move(then)) {}

  StepHold hold();
  int holds() const { return holds_; }
  bool is_over() const { return !then_; }
  // Goes on without the tasks that still hold it.
  void end() {
    if (then_) std::exchange(then_, nullptr)(*this);
  }
  // Whether a task has ended since the last call.
  bool take_progress() { return std::exchange(progressed_, false); }
  // Fetching begins once the step is over: what is fetched may need a checkpoint, which the first step holds up.
  std::vector<Order>& orders() { return orders_; }

  // ---- for StepHold
  void begin_task() { ++holds_; }
  void end_task() {
    if (!owner_.alive() || !lane_.inside()) return;
    progressed_ = true;
    if (--holds_ == 0) end();
  }

 private:
  io::Lane& lane_;
  io::Lifetime::Watch owner_;
  Then then_;
  int holds_ = 0;
  bool progressed_ = false;
  std::vector<Order> orders_;
};

// It may travel through other lanes, but ends its task only on the step's. Elsewhere it is dropped only when the node is torn down.
class StepHold {
 public:
  explicit StepHold(std::shared_ptr<Step> step) : step_(std::move(step)) { step_->begin_task(); }
  StepHold(StepHold&&) noexcept = default;
  StepHold& operator=(StepHold&&) = delete;
  StepHold(const StepHold&) = delete;
  StepHold& operator=(const StepHold&) = delete;
  ~StepHold() { release(); }

  explicit operator bool() const { return step_ != nullptr; }
  Step& operator*() const { return *step_; }
  Step* operator->() const { return step_.get(); }

  // Callbacks call it, because their captures may be destroyed outside the lane's turn.
  void release() {
    if (const std::shared_ptr<Step> step = std::move(step_)) step->end_task();
  }

 private:
  std::shared_ptr<Step> step_;
};

inline StepHold Step::hold() {
  return StepHold(shared_from_this());
}

}  // namespace moldau
