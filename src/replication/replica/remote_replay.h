// RemoteReplay: computes the producer state at an offset that only the remote tier has, from the snapshot of an earlier remote
// segment and the batches after it. Owner: the partition's lane. Its pending calls keep it alive.
#pragma once
#include "replication/replica/partition_host.h"

namespace moldau {

// Blocking. Empty if the cache file cannot be read.
std::string bytes_of_remote(const ports::RemoteRecords& records);

class RemoteReplay : public std::enable_shared_from_this<RemoteReplay> {
 public:
  // With the content of a snapshot file. CORRUPT_MESSAGE: an object is damaged. Other errors may pass.
  using Done = std::move_only_function<void(Result<std::string>)>;
  // The state at `range.local_start`. The host has a store.
  RemoteReplay(const PartitionHost& host, ports::RemoteRange range, std::function<bool()> is_wanted,
               Done done)
      : lane_(host.lane),
        pool_(host.pool),
        tier_(*host.remote_logs),
        range_(std::move(range)),
        is_wanted_(std::move(is_wanted)),
        done_(std::move(done)) {}

  void start();

 private:
  bool is_covered(Offset from) const;
  void find_snapshot(int64_t distance);
  bool restore(const ports::RestartState& state);
  void read();
  void on_read(ports::RemoteRecords records);
  void replay(Bytes batches);

  io::Lane& lane_;
  io::BlockingPool& pool_;
  ports::RemoteLogs& tier_;
  ports::RemoteRange range_;
  std::function<bool()> is_wanted_;
  Done done_;
  Offset end_ = range_.local_start;
  Offset next_ = range_.log_start;
  LeaderEpochs epochs_;
  ProducerState producers_;
};

}  // namespace moldau
