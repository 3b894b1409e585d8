// CommitQueue: the callbacks of one shard that wait for the high watermark, in the order of their operations.
//
// Invariants
//   NoStateOfReplacedLeader  a callback that needs the lease does not succeed while the leader may have been replaced
//
// Owner: the partition's lane.
#pragma once
#include <deque>
#include <functional>
#include <memory>

#include "replication/partition/partition.h"

namespace moldau {

class CommitQueue final : public GrowthListener, public std::enable_shared_from_this<CommitQueue> {
 public:
  using Callback = std::move_only_function<void(ErrorCode)>;

  CommitQueue(io::Lane& lane, std::shared_ptr<Partition> partition, Duration timeout)
      : lane_(lane), partition_(std::move(partition)), timeout_(timeout) {}

  // `end` is at least that of the previous call. Call release() afterwards.
  void add(Offset end, bool needs_lease, Callback callback);
  // Runs the callbacks that are committed or have timed out. A callback may add more.
  void release();
  // Fails all callbacks with NOT_COORDINATOR.
  void close();

  void on_growth() override;

 private:
  struct Entry {
    Offset end;
    bool needs_lease;
    Instant added;
    Instant deadline;
    Callback callback;
  };

  io::Lane& lane_;
  std::shared_ptr<Partition> partition_;
  const Duration timeout_;
  std::deque<Entry> entries_;
  bool releasing_ = false;
  io::Timer timer_;
};

}  // namespace moldau
