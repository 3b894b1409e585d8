// HandshakeQueue: runs the steps of a lane's handshakes in a pool, one at a time, so that a burst of connections neither
// stalls the lane nor fills the pool. Owner: the lane. Kept alive by its sockets and by the step that runs.
#pragma once
#include <deque>
#include <memory>

#include "io/blocking_pool.h"
#include "io/lifetime.h"

namespace moldau::tls {

class HandshakeQueue : public std::enable_shared_from_this<HandshakeQueue> {
 public:
  struct Step {
    io::Lifetime::Watch socket;  // the step is dropped if the socket has been closed
    io::Task work;               // in the pool
    io::Task done;               // on the lane
  };

  HandshakeQueue(io::Lane& lane, io::BlockingPool& pool) : lane_(lane), pool_(pool) {}

  io::Lane& lane() const { return lane_; }
  // A handshake that has begun goes before those that have not, which bounds how many hold OpenSSL's memory.
  void add(Step step, bool has_begun);

 private:
  void run_next();

  io::Lane& lane_;
  io::BlockingPool& pool_;
  std::deque<Step> begun_, fresh_;
  size_t prune_at_ = 0;  // the number of steps at which those of closed sockets are removed
  size_t turns_ = 0;
  bool running_ = false;
};

}  // namespace moldau::tls
