// Assignment: brings the hosted partitions in line with the metadata log: loads or creates logs, begins and
// ends leading and following, removes what was deleted or moved away. One step at a time, each finished before the next and before
// clients see the image:
//
//   1  partitions of deleted topics, and those that aren't this broker's any more: retire on their lane, rename the directory to -delete, remove it later
//      or keep it for an undelete
//
//   2  leadership and configuration of the changed ones, and of those whose leader or follower has a changed registration
//      (ReplicaRoles): before 3, producers wait for it
//
//   3  new partitions: load what was found at the start, or create (LogOpener); a topic may return under its old name,
//      hence after 1
//
// A partition that can't be created because the disk is full is offline until a later try succeeds: a step of its own.
//
// Invariants
//
//   A1  a log is opened at most once, and belongs to the lane of its partition
//
//   A2  when a step is done, every partition that the image gives to this broker is in its lane's table, or offline there, or
//       another broker leads it and its log is still to be created
//
//   A3  a log is removed only if the metadata proves that it was deleted or moved. Any other unassigned one is set aside as -stray
//
//   A4  the clean-shutdown marker is written only if nothing is left to recover: all logs were loaded, or the stop before
//       this run was clean (KAFKA-15375)
//
//   A5  partitions of a directory that failed are offline until the next start, and nothing touches the directory; while one
//       couldn't be opened at the start, so is every partition without a log: it may lie there
//
//   A6  a replica that has lost records takes no appends until the controller knows
//
//   A7  a phase that makes no progress for kStalledAfter is left to finish in the background, so that a stalled disk or lane holds
//       up no image; A2 then holds later. A name whose directory is still being created or renamed is not given to another log.
//       The first step waits for everything
//
// Owner: the control lane.
#pragma once
#include <memory>
#include <set>

#include "metadata/cluster_delta.h"
#include "replication/driver/log_opener.h"
#include "replication/logs/checkpoint_writer.h"
#include "replication/logs/log_closing.h"

namespace moldau {

class Assignment final : private ReplicaMoves::Host, private LogOpener::Host {
 public:
  using Parts = AssignmentParts;
  using Following = Parts::Following;
  explicit Assignment(Parts parts);
  ~Assignment() { replicas_.end_steps(); }

  // The image after the change; `done` once all lanes are in line with it. Calls don't overlap. After close()
  // nothing is applied any more, and `done` is dropped.
  void apply(std::shared_ptr<const ClusterImage> image, std::shared_ptr<const ClusterDelta> delta,
             io::Task done);

  CheckpointWriter& checkpoints() { return writer_; }
  void checkpoint(io::Task done) { writer_.write_all(std::move(done)); }
  // Ends leading, closes all logs, writes checkpoints and clean-shutdown markers. A step that is under way ends
  // first; logs that it would still load are left as they are.
  void close(int64_t broker_epoch, DataDirectories::Done done);
  ReplicaRoles& roles() { return roles_; }
  const ReplicaRoles& roles() const { return roles_; }
  // Messages about the first replicas that wait for the operator: those in conflict, and those without their log.
  std::vector<std::string> stuck_replicas() const;
  StartVerdicts& verdicts() { return verdicts_; }
  const ReplicaTable& table() const { return replicas_.table(); }
  size_t hosted() const { return table().count(LogState::kHosted); }
  // The index of the directory that a partition lies in, or will lie in once it is created or swapped.
  std::optional<size_t> root_of(const TopicPartition& id) const;
  std::optional<DataDirectories::Place> place_of(const TopicPartition& id) const override;
  bool is_lost(const TopicPartition& id) const { return table().state(id) == LogState::kLost; }
  // AlterReplicaLogDirs. A replica that isn't here yet will be created in `root`.
  void move_replica(const std::string& topic, PartitionId partition, size_t root, ReplicaMoves::Done done);
  ReplicaMoves& moves() { return moves_; }
  KeptLogs& kept_logs() { return remover_.kept(); }
  // Replicas of this broker that it can't serve: their directory has failed, is missing, or had no room for them.
  size_t offline() const {
    return table().count(LogState::kOffline) + table().count(LogState::kLost) +
           table().count(LogState::kMissing);
  }
  // A partition's log can't be written any more: takes its directory offline.
  void on_broken(const TopicPartition& id, const Error& error);
  void fail_root(size_t root, const Error& error) override;
  // A partition could not append for lack of space, or a directory is down to its reserve: frees what it can.
  void on_no_room(const TopicPartition& id, const Error& error);
  void on_root_full(size_t root) { remover_.on_full(root); }
  void on_room(const TopicPartition& id);  // it has appended again

 private:
  struct Change {  // an apply(), or a try to create what is offline
    std::shared_ptr<const ClusterImage> image;
    std::shared_ptr<const ClusterDelta> delta;
    io::Task done;
  };
  enum class Phase { kRemove, kUpdate, kAdd, kCheckpoint };

  void run(Change change);
  void run_phase(Phase phase, std::vector<Step::Order> orders);
  void watch(const std::weak_ptr<Step>& step);
  void finish(Step& step);
  void idle();
  void review_kept_logs();
  std::vector<TopicPartition> changed_partitions() const;
  void remove_unassigned(Step& step);
  void update_changed(Step& step);
  void add_new(Step& step);
  void checkpoint_if_due(Step& step);
  void set_deleted_aside(Step& step, const Uuid& topic_id, const LogName& name, std::unique_ptr<Log> log,
                         bool after_rollback);
  OffsetCheckpoint unchecked_high_watermarks(size_t root) const;

  void lose(const TopicPartition& id) override;
  void retry_offline(LogOpener::Retry when) override;
  void discard_log(Step& step, const Uuid& topic_id, const LogName& name, std::unique_ptr<Log> log) override;
  void checkpoint_root(size_t root, std::move_only_function<void(bool)> done) override;
  void on_directory_changed(const TopicPartition& id) override;
  bool is_assigned(const TopicPartition& id, size_t root) const override;
  void on_moved(const TopicPartition& id, const DataDirectories::Place& to,
                const DataDirectories::Place& deleted) override;
  void discard(const DataDirectories::Place& place, io::Task renamed) override;

  LocalReplicas replicas_;
  const Parts& p_ = replicas_.parts();
  Checkpoints checkpoints_;
  StartVerdicts verdicts_{replicas_, checkpoints_};
  ReplicaRoles roles_{replicas_};
  ReplicaMoves moves_{{p_.lane, p_.logger, p_.random, p_.directories, p_.partitions, *this}};
  CheckpointWriter writer_;
  LogRemover remover_;
  LogOpener opener_{{replicas_, roles_, verdicts_, checkpoints_, remover_, *this}};
  std::optional<Change> running_;
  std::optional<Change> waiting_;  // came while what is offline was being tried
  LogOpener::Retry retry_ = LogOpener::Retry::kLater;
  io::Timer retry_timer_;
  io::Timer stall_timer_;
  io::Timer review_timer_;  // set while logs are kept
  std::optional<LogClosing> log_closing_;
  bool closed_ = false;  // log_closing_ has begun
};

}  // namespace moldau
