// MetadataScrub: one pass over the snapshots and the metadata log, in steps. It reports damage to RaftLog. Owner: the control lane.
#pragma once
#include "ports/damage.h"
#include "raft/driver/raft_log.h"

namespace moldau {

class MetadataScrub {
 public:
  using Step = ports::MetadataScrubPort::Step;
  using Done = std::move_only_function<void(Result<Step>)>;

  MetadataScrub(RaftCore& core, RaftLog& log) : core_(core), log_(log) {}

  // The log must be available. A snapshot is one step, whatever its size.
  void step(int64_t max_bytes, Done done);
  void rewind();

 private:
  void check_snapshot(const SnapshotInfo& snapshot, Done done);
  void check_before_start(int64_t max_bytes, Done done);
  bool advance_before_start(Bytes batches, bool at_file_end);
  void check_segment_files(Done done);

  RaftCore& core_;
  RaftLog& log_;
  OffsetAndEpoch last_snapshot_;  // that this pass has checked
  struct BeforeStart {            // how far the first segment is checked
    Offset segment;
    OffsetAndEpoch end;
    int64_t position = 0;
    int64_t needed = 0;  // the size of the batch there, if known
  };
  std::optional<BeforeStart> before_start_;
  Offset next_{0};
  bool next_committed_ = true;  // otherwise a truncation may move the batch boundaries
  std::optional<Offset> end_;   // of the log when the pass began
  io::Lifetime lifetime_;
};

}  // namespace moldau
