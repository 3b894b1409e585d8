// SyncLatch: makes every sync of a segment fail once one has. The kernel reports a failed write-back to only one caller, and a flush
// may run beside a sync that an acknowledgement waits for. Any thread may use it.
#pragma once
#include <mutex>

#include "io/io_error.h"

namespace moldau {

class SyncLatch {
 public:
  io::IoStatus pass(const auto& sync) {
    const std::lock_guard lock(mutex_);
    if (outcome_) outcome_ = sync();
    return outcome_;
  }

 private:
  std::mutex mutex_;
  io::IoStatus outcome_;
};

}  // namespace moldau
