// SaslStepQueue: runs the slow steps of a lane's SASL exchanges in a pool, in the order of their arrival.
//
// Invariants
//   Q1  at most one step is in the pool, so unauthenticated clients cannot fill it
//   Q2  at most kMaxWaiting steps wait, and the step of a connection that has ended is removed at once
// Owner: the lane.
#pragma once
#include <cstdint>
#include <map>

#include "io/blocking_pool.h"
#include "io/lifetime.h"

namespace moldau::net {

class SaslStepQueue {
 public:
  using Ticket = uint64_t;
  static constexpr size_t kMaxWaiting = 1024;

  SaslStepQueue(io::Lane& lane, io::BlockingPool& pool) : lane_(lane), pool_(pool) {}

  bool is_full() const { return waiting_.size() >= kMaxWaiting; }
  // The queue is not full. `work` runs in the pool, and then `done` on the lane.
  Ticket add(io::Task work, io::Task done);
  // Does nothing if the step has begun.
  void cancel(Ticket ticket);

 private:
  struct Step {
    io::Task work, done;
  };

  void run_next();

  io::Lane& lane_;
  io::BlockingPool& pool_;
  std::map<Ticket, Step> waiting_;
  Ticket last_ticket_ = 0;
  bool running_ = false;
  io::Lifetime lifetime_;
};

}  // namespace moldau::net
