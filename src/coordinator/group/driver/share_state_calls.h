// ShareStateCalls: one call to the share coordinators for each of many share partitions, with bounded time and memory.
// Owner: the lane that it is given. Destroying it starts no further call, and drops the results.
#pragma once
#include <vector>

#include "io/lifetime.h"
#include "ports/share_state.h"

namespace moldau {

class ShareStateCalls {
 public:
  struct Target {
    std::string_view group;  // outlives the calls
    TopicPartition partition;
  };
  struct Summary {
    ErrorCode error = ErrorCode::kCoordinatorNotAvailable;  // stays if the call does not end in time
    int32_t state_epoch = 0;
    LeaderEpoch leader_epoch{0};
    int32_t delivery_complete_count = -1;
    Offset start_offset = kUninitializedStartOffset;

    // For a partition that its group has initialized. Without its state, no record is known to be finished.
    void restart_if_lost() {
      if (error != ErrorCode::kNone || state_epoch > 0 || start_offset >= Offset(0)) return;
      start_offset = Offset(0);
      delivery_complete_count = 0;
    }
  };
  // Makes the call for the target with that index.
  using Call = std::function<void(size_t index, SharePartitionKey, ports::ShareStatePort::StateDone)>;
  using Done = std::move_only_function<void(std::vector<Summary>)>;

  // `done` gets one result for each target, in a task of its own, at the latest after `timeout`. It may destroy this object.
  ShareStateCalls(io::Lane& lane, std::vector<Target> targets, Call call, Duration timeout, Done done);

  static Call read_summaries(io::Lane& lane, ports::ShareStatePort& port);

 private:
  void start_calls();
  void finish_after(Duration delay);

  io::Lane& lane_;
  const std::vector<Target> targets_;
  const Call call_;
  Done done_;
  std::vector<Summary> results_;
  size_t started_ = 0;
  size_t bytes_in_flight_ = 0;
  io::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
