// AckWaits: the produce requests of one partition that wait for replicas. Owner: the partition's lane.
#pragma once
#include <absl/container/btree_map.h>

#include <deque>
#include <functional>
#include <optional>

#include "io/lane.h"
#include "ports/partitions.h"
#include "replication/ack_policy.h"

namespace moldau {

class AckWaits {
 public:
  using Done = std::move_only_function<void(ports::AppendOutcome)>;
  struct Request {
    Offset end;  // of the batch
    AckPolicy policy;
    int32_t timeout_ms = 0;
  };

  explicit AckWaits(io::Lane& lane) : lane_(lane) {}

  // `done` runs in a task of its own, with REQUEST_TIMED_OUT if nothing decides the wait in time.
  void add(const Request& request, ports::AppendOutcome outcome, Done done);
  // Completes the waits that their policy has decided.
  void release(const Leader& leader);
  // Completes all with NOT_LEADER_OR_FOLLOWER.
  void abandon(const ports::KnownLeader& leader);

  size_t size() const { return size_; }

 private:
  struct Wait {
    Offset end;
    Instant deadline;
    ports::AppendOutcome outcome;
    Done done;
  };

  void expire();
  void complete(std::vector<Wait> waits);

  io::Lane& lane_;
  absl::btree_map<AckPolicy, std::deque<Wait>> queues_;  // each sorted by offset
  size_t size_ = 0;
  io::Timer timer_;
  Instant timer_at_;
};

}  // namespace moldau
