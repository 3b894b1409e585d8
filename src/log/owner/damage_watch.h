// DamageWatch: the part of a LogOwner that checks suspected segments, has the findings stored, and tells the owner's user.
#pragma once
#include <functional>
#include <memory>

#include "io/blocking_pool.h"
#include "io/lifetime.h"
#include "log/repair/segment_check.h"

namespace moldau {

class LogOwner;

class DamageWatch {
 public:
  DamageWatch(LogOwner& owner, io::Lane& lane, io::Logger& logger)
      : owner_(owner), lane_(lane), logger_(logger) {}

  void set_listener(std::function<void()> listener);
  void attach();  // whenever the log has come to the lane
  void stop();

 private:
  void wake();
  void step();
  void conclude_slice();

  LogOwner& owner_;
  io::Lane& lane_;
  io::Logger& logger_;
  std::function<void()> listener_;
  std::shared_ptr<SegmentCheck> check_;
  uint64_t reported_version_ = 0;
  bool stopped_ = false;
  bool busy_ = false;  // step() will run
  io::Timer pause_;  // after a check that found nothing new, so that a reader cannot cause one after another
  io::Lifetime lifetime_;
};

}  // namespace moldau
