// ReplicaSwap: the last step of a move between log directories. Pauses the partition, copies what is left, renames the source
// to -delete and then the future directory to the partition's name, and resumes the partition in its new directory.
//
// Renaming the source commits the move. After a crash before that, the source has everything. After a crash behind it, the
// future directory is complete, and the next start gives it the partition's name.
//
// Owner: the partition's lane.
#pragma once
#include <functional>
#include <memory>

#include "replication/logs/replica_copy.h"
#include "replication/partition/partition_lane.h"

namespace moldau {

LogLayout layout_of(const Log& log);

class ReplicaSwap : public std::enable_shared_from_this<ReplicaSwap> {
 public:
  struct Parts {
    PartitionLane& lane;
    io::BlockingPool& source_pool;
    io::BlockingPool& target_pool;
    TopicPartition id;
    std::shared_ptr<ReplicaCopy> copy;
  };
  struct Outcome {
    // Without it, nothing has changed and the swap may be tried again. With it and an error, the partition is retired: only the
    // next start can tell which directory holds the log.
    bool renaming_began = false;
    std::optional<CopyError> error{};
    int64_t transferred = 0;
  };
  using Done = std::move_only_function<void(Outcome)>;

  // `done` runs on the lane, before the partition takes appends in its new directory.
  static void start(Parts parts, Done done);

  ReplicaSwap(Parts parts, Done done) : p_(std::move(parts)), done_(std::move(done)) {}

 private:
  void pause();
  void copy_rest();
  void on_copied(CopyResult<ReplicaCopy::Progress> progress);
  void rename(CopyError::Side side, int attempt);
  void on_renamed(CopyError::Side side, int attempt, CopyResult<void> renamed);
  void resume();
  void end();

  Parts p_;
  Done done_;
  Outcome outcome_;
  std::weak_ptr<Partition> paused_;  // its lane's table, or whoever retires it, keeps it until it is resumed
  bool copying_ = false;
  io::Timer timer_;
};

}  // namespace moldau
