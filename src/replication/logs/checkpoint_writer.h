// CheckpointWriter: collects the partitions' offsets from their lanes, writes them to the checkpoint files, and notifies the
// partitions that wait for that. Owner: the control lane.
//
// One round at a time. A round does not wait for a lane or a directory that is stalled: the partitions of such a lane keep the
// offsets that the files have, and such a directory is left out until its write has returned. What was left out or has failed is
// tried again every second.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "replication/logs/checkpoints.h"
#include "replication/logs/hosted_logs.h"
#include "replication/logs/replica_moves.h"

namespace moldau {

class CheckpointWriter {
 public:
  struct Parts {
    io::Lane& lane;
    DataDirectories& directories;
    Partitions& partitions;
    Checkpoints& files;
    const ReplicaTable& replicas;
    const std::set<TopicPartition>& unreported;  // they have lost records, and go on holding their appends
    const ReplicaMoves& moves;
    // High watermarks of a directory that must stay although their logs are not open.
    std::function<OffsetCheckpoint(size_t root)> unchecked_high_watermarks;
    std::function<void()> on_disk_full;
    std::function<void(const TopicPartition&)> on_appends_held;  // because the disk is full
  };
  explicit CheckpointWriter(Parts parts) : p_(std::move(parts)), roots_(p_.directories.roots()) {}

  // Before start() and after stop() the lanes do not have all logs, and nothing is written.
  void start() { running_ = true; }
  void stop();
  // Writes the files whose content has changed. Calls that come during a round share the next one.
  void write(const std::set<CheckpointKind>& kinds, io::Task done);
  void write_all(io::Task done) {
    write({std::begin(Checkpoints::kKinds), std::end(Checkpoints::kKinds)}, std::move(done));
  }
  // Asked in `done`: whether that round has written the directory's files.
  bool has_written(size_t root) const { return running_ && roots_[root].written; }

 private:
  struct Offsets {
    std::weak_ptr<Partition> partition;  // for its lane only
    TopicPartition id;
    PartitionCheckpoint::Offsets now;
    std::vector<size_t> roots{};  // its own, then the target of its move
  };
  using LaneOffsets = std::vector<std::optional<std::vector<Offsets>>>;
  struct Round {
    std::set<CheckpointKind> kinds;
    std::vector<io::Task> done;
    std::vector<Offsets> waiting;
    std::vector<std::optional<Checkpoints::Written>> written;  // by root
    bool complete = true;                                      // no lane was left out
    bool over = false;
  };
  struct Root {
    bool writing = false;
    bool written = false;
  };

  void begin_round();
  void write_round(const std::shared_ptr<Round>& round, LaneOffsets lanes);
  std::vector<Checkpoints::Content> kept_contents(const Round& round, const LaneOffsets& lanes) const;
  std::vector<Checkpoints::Content> contents(Round& round, LaneOffsets lanes) const;
  std::vector<size_t> roots_of(const TopicPartition& id, const HostedLog& log) const;
  void on_written(Round& round, size_t root, Checkpoints::Written written);
  void notify(const Offsets& offsets, const Round& round);
  void end_round(Round& round);

  Parts p_;
  std::vector<Root> roots_;
  Round next_;
  bool running_ = false;
  bool in_round_ = false;
  io::Timer stall_timer_;
  io::Timer retry_timer_;
};

}  // namespace moldau
