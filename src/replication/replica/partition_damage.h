// PartitionDamage: lists the damaged ranges of one replica with the state of their repair, and changes the log for a repair or a
// skip (docs/internals/trusted-logs.md). The partition is paused meanwhile. Owner: the partition's lane.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "ports/damage.h"
#include "replication/replica/partition_follower.h"

namespace moldau {

class PartitionDamage {
 public:
  PartitionDamage(PartitionLog& owner, PartitionRole& role, PartitionMaintenance& maintenance,
                  PartitionCheckpoint& checkpoint, PartitionFollower& follower);

  // Also while the log is detached.
  const std::vector<ports::Damage>& ranges() const { return ranges_; }

  // Runs the task once nothing else holds the log. Its argument is false if the partition is going away.
  void when_available(std::move_only_function<void(bool)> task);
  // See replace_damaged(). Call it from a task of when_available().
  void replace(Offset first, Offset end, std::string batches, LogOwner::Done done);
  void accept_headers(Offset segment, LogOwner::Done done);  // likewise
  // Gives up the ranges that lie within these offsets. Without `force`, only if no replica has an intact copy.
  void skip(Offset first, Offset last, bool force, LogOwner::Done done);

  struct Miss {  // no replica has supplied this offset
    Offset offset;
    std::vector<BrokerId> waiting_for;
  };
  // The outcome of one attempt to repair all ranges.
  void set_misses(std::span<const Miss> misses);
  void retire();

 private:
  enum class Change : uint8_t { kOther, kRepair, kSkip };

  Log& log() const { return owner_.log(); }
  void list_ranges(Change cause);
  void find_lost_head();
  void report_gone(const ports::Damage& range, Change cause);
  void report_state(const ports::Damage& range) const;
  void rebuild();
  void rebuild_after(Duration pause);
  void download_first_snapshot();
  void on_first_snapshot(Offset base, const Result<std::string>& snapshot);
  Status check_skip(Offset first, Offset last, bool force) const;
  void change_log(Change cause, LogOwner::Operation operation, LogOwner::Done done);
  void release_log();

  PartitionLog& owner_;
  PartitionHost& host_ = owner_.host();
  PartitionRole& role_;
  PartitionMaintenance& maintenance_;
  PartitionCheckpoint& checkpoint_;
  PartitionFollower& follower_;
  std::vector<ports::Damage> ranges_;
  io::Timer rebuild_timer_;  // no rebuild starts while it is set
  bool downloads_snapshot_ = false;
  io::Lifetime lifetime_;
};

}  // namespace moldau
