// CommitDelivery: passes snapshots, committed batches and leader changes to the listeners (D3). Batches come from memory if this
// process has appended them as the leader, and otherwise from the log. Owner: the control lane.
#pragma once
#include <memory>
#include <span>
#include <vector>

#include "raft/driver/raft_listener.h"
#include "raft/driver/raft_log.h"
#include "record/batch_header.h"

namespace moldau {

class CommitDelivery {
 public:
  CommitDelivery(RaftCore& core, RaftLog& log) : core_(core), log_(log), delivered_(log.committed()) {}

  void add_listener(RaftListener& listener) { listeners_.push_back(&listener); }
  Offset delivered() const { return delivered_; }  // the listeners have, or are loading, all records below it
  bool loading() const { return state_ == State::kSnapshotDue || state_ == State::kLoadingSnapshot; }
  const LeaderAndEpoch& announced() const { return announced_; }

  // Starts again from the newest snapshot. The log is available, and no read is running.
  void load_snapshot();
  // Delivers the committed records that the listeners lack.
  void deliver();
  void notify_log_changed();
  void notify_diverged();
  // This node leads a new epoch, whose first record gets this offset.
  void begin_epoch(Offset start) { epoch_start_ = start; }
  void announce_leader();
  // A paused node cannot store a new epoch, but its heartbeats must find that leader.
  void set_heard_leader(LeaderAndEpoch leader);

 private:
  enum class State : uint8_t { kIdle, kSnapshotDue, kLoadingSnapshot, kReading };
  struct Loading;

  template <class Call>
  bool notify(const Call& call);  // false: a listener has found a fault
  void open_snapshot();
  void load_chunk(const std::shared_ptr<Loading>& loading);
  void on_chunk(const std::shared_ptr<Loading>& loading, const Result<Buffer>& chunk);
  void retry(const Error& error, State from);
  void read_log();
  bool deliver_bytes(Bytes batches);
  Status deliver_batch(const BatchHeader& batch, std::span<const Bytes> records);
  void announce(const LeaderAndEpoch& leader);

  RaftCore& core_;
  RaftLog& log_;
  std::vector<RaftListener*> listeners_;
  State state_ = State::kIdle;
  bool retry_due_ = false;  // after a lack of file descriptors
  Offset delivered_;
  Offset epoch_start_{0};
  LeaderAndEpoch announced_;  // what the listeners believe
  LeaderAndEpoch heard_;
};

}  // namespace moldau
