// PartitionCheckpoint: the offsets that a partition reports to the checkpoint files, and the requests that wait until they are written
// (P7, P8). Owner: the partition's lane.
#pragma once
#include "replication/replica/partition_maintenance.h"
#include "replication/waits/later.h"

namespace moldau {

class PartitionCheckpoint {
 public:
  PartitionCheckpoint(PartitionLog& owner, PartitionRole& role, PartitionMaintenance& maintenance)
      : owner_(owner), role_(role), maintenance_(maintenance), log_start_(owner.log().log_start()) {}

  struct Offsets {
    Offset recovery_point, high_watermark, log_start;
    std::optional<Offset> cleaned;
    uint64_t request = 0;        // not 0: the partition waits for on_checkpoint
    bool holds_appends = false;  // P7
    bool tiered = false;         // as in Kafka, even a log start offset of 0 is written
    Offset listed_log_start{0};  // in the manifest
  };
  Offsets offsets() const;
  // The outcome of writing what offsets() has returned. The caller repeats a write that has failed.
  void on_checkpoint(const Offsets& offsets, bool written);

  // ---- P7
  void hold_appends();  // for a log that was loaded
  bool holds_appends() const { return written_ < appends_wait_for_; }
  Error appends_held() const;
  void before_truncation() { during_truncation_ = offsets(); }
  // `done` runs after one attempt to write the files, unless this object is gone. If it fails, appends are refused until one succeeds.
  void after_truncation(io::Task done);

  // ---- P8
  Offset log_start() const { return log_start_; }  // in the manifest and in the checkpoint
  void write_log_start(io::Task done);  // `done` runs after one attempt, even if this object is gone
  // As PartitionRole::delete_records, and waits for the checkpoint: REQUEST_TIMED_OUT if it can't be written in time.
  std::optional<ports::DeleteAnswer> delete_records_durably(const ports::DeleteQuery& query,
                                                            Later<ports::DeleteAnswer>& later);
  void abandon_waits() { deletions_.abandon(); }

 private:
  Log& log() const { return owner_.log(); }
  void request_checkpoint(io::Task done);
  void wait_for_log_start(ports::DeleteAnswer answer, Instant deadline, DeleteWaits::Done done);

  PartitionLog& owner_;
  PartitionHost& host_ = owner_.host();
  PartitionRole& role_;
  PartitionMaintenance& maintenance_;
  uint64_t requested_ = 0;  // counts requests
  uint64_t written_ = 0;    // the latest of them that the files hold
  uint64_t appends_wait_for_ = 0;
  Offset log_start_;
  bool manifest_failed_ = false;  // the next periodic checkpoint tries again
  Offsets during_truncation_{};   // reported while the log is detached
  DeleteWaits deletions_{host_.lane, [this] { return log_start_; }};
  io::Lifetime lifetime_;
};

}  // namespace moldau
