#include "net/sasl_step_queue.h"

#include <utility>

#include "base/assert.h"

namespace moldau::net {

SaslStepQueue::Ticket SaslStepQueue::add(io::Task work, io::Task done) {
  ASSERT(lane_.inside() && !is_full());
  waiting_.emplace(++last_ticket_, Step{std::move(work), std::move(done)});
  if (!running_) run_next();
  return last_ticket_;
}

void SaslStepQueue::cancel(Ticket ticket) {
  // The step's destructors run when the map is consistent again.
  const auto removed = waiting_.extract(ticket);
}

void SaslStepQueue::run_next() {
  running_ = !waiting_.empty();
  if (!running_) return;
  Step step = std::move(waiting_.extract(waiting_.begin()).mapped());
  pool_.run(lane_, std::move(step.work), lifetime_.guard([this, done = std::move(step.done)]() mutable {
    run_next();
    done();
  }));
}

}  // namespace moldau::net
