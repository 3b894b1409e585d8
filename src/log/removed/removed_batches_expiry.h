// RemovedBatchesExpiry: deletes the expired files of RemovedBatches below one log directory, once a day. Loading a log
// does the same, for a node that runs for less than a day. Owner: the control lane.
#pragma once
#include <string>

#include "io/runtime.h"

namespace moldau {

class RemovedBatchesExpiry {
 public:
  RemovedBatchesExpiry(io::Runtime& runtime, io::BlockingPool& pool, std::string root);
  RemovedBatchesExpiry(const RemovedBatchesExpiry&) = delete;
  RemovedBatchesExpiry& operator=(const RemovedBatchesExpiry&) = delete;

 private:
  void schedule();

  io::Runtime& runtime_;
  io::BlockingPool& pool_;
  std::string root_;
  io::Timer timer_;
};

}  // namespace moldau
