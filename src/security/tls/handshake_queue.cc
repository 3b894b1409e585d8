#include "security/tls/handshake_queue.h"

#include "base/assert.h"

namespace moldau::tls {

void HandshakeQueue::add(Step step, bool has_begun) {
  ASSERT(lane_.inside());
  (has_begun ? begun_ : fresh_).push_back(std::move(step));
  if (begun_.size() + fresh_.size() >= prune_at_) {
    for (auto* steps : {&begun_, &fresh_})
      std::erase_if(*steps, [](const Step& waiting) { return !waiting.socket.alive(); });
    prune_at_ = 2 * (begun_.size() + fresh_.size()) + 64;
  }
  if (!running_) run_next();
}

void HandshakeQueue::run_next() {
  running_ = false;
  while (!running_ && !(begun_.empty() && fresh_.empty())) {
    // Now and then a new handshake goes first, so that peers which send their handshakes byte by byte starve nobody.
    const bool takes_fresh = !fresh_.empty() && (begun_.empty() || ++turns_ % 4 == 0);
    std::deque<Step>& steps = takes_fresh ? fresh_ : begun_;
    Step step = std::move(steps.front());
    steps.pop_front();
    if (!step.socket.alive()) continue;
    running_ = true;
    pool_.run(lane_, std::move(step.work),
              [self = shared_from_this(), socket = step.socket, done = std::move(step.done)]() mutable {
                self->run_next();
                if (socket.alive()) done();
              });
  }
}

}  // namespace moldau::tls
