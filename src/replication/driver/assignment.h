// Assignment: brings the hosted partitions in line with the metadata log: loads or creates logs, begins and
// ends leading and following, removes what was deleted or moved away. One step at a time, each finished before the next and before
// clients see the image:
//
//   1  partitions of deleted topics, and those that aren't this broker's any more: retire on their lane, rename the directory to -delete, remove it later
//
//   2  leadership and configuration of the changed ones, and of those whose leader or follower has a changed registration:
//      before 3, producers wait for it
//
//   3  new partitions: load what was found at the start, or create; a topic may return under its old name,
//      hence after 1
//
// Behind the steps, a few at a time: the logs of new partitions that another broker leads. Nobody asks for them here, and a
// broker that joins may get thousands, for which no change of a leader is to wait.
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
//   A6  see LostRecords
//
//   A7  a phase that makes no progress for kStalledAfter is left to finish in the background, so that a stalled disk or lane holds
//       up no image; A2 then holds later. A name whose directory is still being created or renamed is not given to another log.
//       The first step waits for everything
//
// Owner: the control lane. Phase 3 is in assignment_adding.cc, what part a partition takes in assignment_parts.cc, and its side
// of moves between directories in assignment_moves.cc.
#pragma once
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "io/random.h"
#include "io/stall_watch.h"
#include "metadata/cluster_delta.h"
#include "replication/driver/background_creations.h"
#include "replication/driver/replica_fetchers.h"
#include "replication/logs/checkpoint_writer.h"
#include "replication/logs/log_closing.h"
#include "replication/logs/log_remover.h"
#include "replication/partition/log_end_reporter.h"
#include "replication/partition/partitions.h"

namespace moldau {

class Assignment final : private ReplicaMoves::Host {
 public:
  // How partitions of other brokers are followed.
  struct Following {
    ReplicaFetchers* fetchers = nullptr;  // null: nobody is followed
    std::string listener;                 // where brokers reach each other
  };
  struct Parts {
    io::Lane& lane;
    io::Logger& logger;
    io::Random& random;
    DataDirectories& directories;
    Partitions& partitions;
    BrokerId self;
    std::function<TopicOptions(const ClusterImage&, std::string_view topic)> options_of;
    // One of the directories, by its index, can't be used any more; the sentence says why. Its partitions are offline.
    std::function<void(size_t root, const Error&)> on_root_failed;
    Following following{};
    // root_of() or is_lost() of a partition has changed, and not through a step.
    std::function<void(const ClusterImage&, const TopicPartition&)> on_directory_changed{};
    io::StallWatch* stalls = nullptr;
    LogRemover::Unassigned unassigned{};
    std::function<void()> on_late_log_end{};  // log_ends() has a new report, and not through apply()
  };
  explicit Assignment(Parts parts);

  // The image after the change; `done` once all lanes are in line with it. Calls don't overlap. After close()
  // nothing is applied any more, and `done` is dropped.
  void apply(std::shared_ptr<const ClusterImage> image, std::shared_ptr<const ClusterDelta> delta,
             io::Task done);

  CheckpointWriter& checkpoints() { return writer_; }
  void checkpoint(io::Task done) { writer_.write_all(std::move(done)); }
  // Ends leading, closes all logs, writes checkpoints and clean-shutdown markers. A step that is under way ends
  // first; logs that it would still load are left as they are.
  void close(int64_t broker_epoch, DataDirectories::Done done);
  LogEndReporter& log_ends() { return log_ends_; }
  size_t hosted() const { return hosted_.size(); }
  // The index of the directory that a partition lies in, or will lie in once it is created or swapped.
  std::optional<size_t> root_of(const TopicPartition& id) const;
  std::optional<DataDirectories::Place> place_of(const TopicPartition& id) const override;
  bool is_lost(const TopicPartition& id) const {
    return lost_.contains(id);
  }  // in a directory that is offline
  // AlterReplicaLogDirs. A replica that isn't here yet will be created in `root`.
  void move_replica(const std::string& topic, PartitionId partition, size_t root, ReplicaMoves::Done done);
  ReplicaMoves& moves() { return moves_; }
  // Replicas of this broker that it can't serve: their directory has failed, or had no room for them.
  size_t offline() const { return offline_.size() + lost_.size(); }
  // Replicas whose logs, at the start, were gone or ended before what the checkpoints know as committed.
  const std::set<TopicPartition>& incomplete() const { return losses_.all(); }
  // A partition's log can't be written any more: takes its directory offline.
  void on_broken(const TopicPartition& id, const Error& error);
  void fail_root(size_t root, const Error& error) override;
  // A partition could not append for lack of space, or a directory is down to its reserve: frees what it can.
  void on_no_room(const TopicPartition& id, const Error& error);
  void on_root_full(size_t root) { remover_.on_full(root); }
  void on_room(const TopicPartition& id);  // it has appended again
  // From now on partitions that nobody leads, or in whose ISR this broker isn't, aren't fetched any more.
  void begin_shutdown() { shutting_down_ = true; }

 private:
  using Hosted = HostedLog;
  using Creation = LogCreation;
  struct LateReport;
  struct Step;  // one phase of an apply() or of a try to create what is offline, or one background creation
  struct Part;  // what the metadata log gives this broker to do for a partition
  enum class Phase { kRemove, kUpdate, kAdd, kCheckpoint };

  void run(const std::shared_ptr<Step>& step);
  void run_phase(Step& before, Phase phase);
  void watch(const std::shared_ptr<Step>& step);
  void finish(Step& step);
  void idle();
  void remove_deleted(const std::shared_ptr<Step>& step);
  void remove_moved(const std::shared_ptr<Step>& step);
  void remove_one(const std::shared_ptr<Step>& step, const TopicPartition& id);
  void set_deleted_aside(const std::shared_ptr<Step>& step, const LogName& name, std::unique_ptr<Log> log);
  void release(const LogName& name);
  void update_changed(const std::shared_ptr<Step>& step);
  std::shared_ptr<Step> unless_stalled(const std::shared_ptr<Step>& step, size_t lane);
  void update_one(const std::shared_ptr<Step>& step, const TopicPartition& id, bool options_changed);
  const TopicOptions& options_of(const std::shared_ptr<const ClusterImage>& image, const std::string& topic);
  bool is_ours(const ClusterImage& image, const TopicPartition& id) const {
    const PartitionRegistration* partition = image.partition(id);
    return partition && partition->replicas.contains(p_.self);
  }
  OffsetCheckpoint unchecked_high_watermarks(size_t root) const;

  void lose(const TopicPartition& id) override;

  Part part_of(const ClusterImage& image, const TopicPartition& id, const PartitionRegistration& partition);
  void take_part(const std::shared_ptr<Step>& step, PartitionLane& lane,
                 const std::shared_ptr<Partition>& partition, Part part, Offset high_watermark);
  void start_following(Step& step);
  void unfollow(const TopicPartition& id);

  void add_new(const std::shared_ptr<Step>& step);
  void add_one(const std::shared_ptr<Step>& step, const TopicImage& topic, PartitionId partition);
  void load(const std::shared_ptr<Step>& step, const TopicPartition& id, Hosted hosted, LogOpen how);
  void create_all(const std::shared_ptr<Step>& step, size_t root);
  void create(const std::shared_ptr<Step>& step, Creation creation);
  void create_in_background(Creation creation, io::Task done);
  bool take_from_background(const std::shared_ptr<Step>& step, const TopicPartition& id);
  void not_created(size_t root, const TopicPartition& id, const Error& error);
  void create_elsewhere(const TopicPartition& id);
  void set_offline(const TopicPartition& id, bool offline);
  void retry_later();
  void host(const std::shared_ptr<Step>& step, const TopicPartition& id, Hosted hosted,
            std::unique_ptr<Log> log, Offset high_watermark);

  void checkpoint_root(size_t root, std::move_only_function<void(bool)> done) override;
  void on_directory_changed(const TopicPartition& id) override;
  bool is_assigned(const TopicPartition& id, size_t root) const override;
  void on_moved(const TopicPartition& id, const DataDirectories::Place& to,
                const DataDirectories::Place& deleted) override;
  void discard(const DataDirectories::Place& place, io::Task renamed) override;
  bool promote_future(const std::shared_ptr<Step>& step, const TopicPartition& id, Hosted& hosted,
                      LogOpen& how);
  void restart_moves();

  // Thousands of partitions of one topic come one after the other.
  struct LastOptions {
    std::shared_ptr<const ClusterImage> image;
    std::string topic;
    TopicOptions options;
  };
  struct BusyName {  // A7
    int users = 0;
    bool awaited = false;  // a partition is offline for it
  };

  Parts p_;
  HostedLogs hosted_;                 // loaded, and handed to their lanes
  std::set<TopicPartition> offline_;  // ours, but can't be created for now
  std::set<TopicPartition> lost_;     // ours, in a directory that has failed
  std::map<LogName, BusyName> busy_;
  std::map<LogName, size_t> preferred_;  // roots for replicas that aren't here yet
  FoundLogs found_{p_.directories};
  Checkpoints checkpoints_;
  LostRecords losses_{p_.directories, checkpoints_, p_.logger};
  ReplicaMoves moves_{{p_.lane, p_.logger, p_.random, p_.directories, p_.partitions, *this}};
  CheckpointWriter writer_;
  BackgroundCreations background_;
  std::optional<LogClosing> log_closing_;
  LoadingLines loading_{p_.lane, p_.logger, "loaded"};
  LogEndReporter log_ends_;
  LastOptions last_options_;
  DelayedRemovals load_retries_{p_.lane};  // after a shortage
  bool checkpoint_after_step_ = false;     // appends wait for it
  bool first_ = true;
  bool stepping_ = false;
  bool elsewhere_ = false;                     // some are offline only until they are tried again
  bool retry_soon_ = false;                    // some are offline for lack of descriptors
  std::shared_ptr<Step> waiting_step_;         // came while what is offline was being tried
  std::shared_ptr<const ClusterImage> image_;  // of the last step
  io::Timer retry_timer_;
  io::Timer stall_timer_;
  bool shutting_down_ = false;
  bool closing_ = false;
  bool closed_ = false;  // log_closing_ has begun
  std::shared_ptr<std::atomic<bool>> loads_cancelled_ = std::make_shared<std::atomic<bool>>(false);
  LogRemover remover_;
};

}  // namespace moldau
