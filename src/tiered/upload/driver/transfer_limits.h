// How many transfers run at once, and how fast. Both classes serve in order of arrival. Owner: one lane.
#pragma once
#include <deque>
#include <memory>

#include "io/lane.h"
#include "io/lifetime.h"

namespace moldau::tiered {

class TransferSlots {
 public:
  // Destroying it frees the slot, or leaves the queue. It must not outlive the slots.
  using Ticket = std::shared_ptr<void>;

  explicit TransferSlots(io::Lane& lane) : lane_(lane) {}

  void set_limit(int limit);
  // `granted` runs in a later task.
  [[nodiscard]] Ticket take(io::Task granted);

 private:
  struct Holder;
  void schedule();

  io::Lane& lane_;
  int limit_ = 0;
  int used_ = 0;
  bool scheduled_ = false;
  std::deque<std::weak_ptr<Holder>> waiting_;
  io::Lifetime lifetime_;
};

// remote.log.manager.copy.max.bytes.per.second (KIP-956). An idle broker saves up one second's bytes.
class CopyQuota {
 public:
  explicit CopyQuota(io::Lane& lane) : lane_(lane) {}

  void set_rate(int64_t bytes_per_second);
  void pace(int64_t bytes, io::Task resume);  // `resume` may run at once

 private:
  void refill();
  void release();

  io::Lane& lane_;
  double rate_ = 1;
  double credit_ = 0;
  Instant refilled_ = lane_.clock().now();
  std::deque<std::pair<int64_t, io::Task>> waiting_;
  io::Timer timer_;
};

}  // namespace moldau::tiered
