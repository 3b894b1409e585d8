// ReplicaRoles: makes each hosted replica a leader, a follower or neither, as the image says, and collects what the controller
// needs for an election: log ends, and conflicts between logs. Owner: the control lane.
#pragma once
#include <map>
#include <memory>
#include <set>

#include "replication/driver/local_replicas.h"
#include "replication/partition/log_end_reporter.h"

namespace moldau {

class ReplicaRoles {
 public:
  struct Opened {
    std::unique_ptr<Log> log;
    Offset high_watermark;
    bool holds_appends = false;  // P7
    bool at_start = false;
  };

  explicit ReplicaRoles(LocalReplicas& replicas) : replicas_(replicas) {}

  // Hands the log of a replica that has just become kHosted to its lane.
  void add(Step& step, const TopicPartition& id, Opened opened);
  void update(Step& step, const TopicPartition& id, bool options_changed);
  // The replica is no longer hosted.
  void forget(const TopicPartition& id);
  void start_following(Step& step);
  // From now on partitions that have no leader, or in whose ISR this broker isn't, aren't fetched any more.
  void begin_shutdown() { shutting_down_ = true; }

  LogEndReporter& log_ends() { return log_ends_; }
  const LogEndReporter& log_ends() const { return log_ends_; }
  // `replica` has records that the leader of that epoch must not lack. A leader that finds this stops leading.
  void on_conflict(const TopicPartition& id, LeaderEpoch epoch, BrokerId replica);
  // Replicas that keep committed records which their leader lacks.
  const std::set<TopicPartition>& defended() const { return defended_; }
  // The replica may have a later log on an absent disk. The metadata keeps that disk until the partition has a leader.
  bool stands_in_for_absent_disk(const TopicPartition& id) const;
  // The start has found one log that contradicts the broker's claim of a harmless stop, so no log counts as complete.
  void on_claim_withdrawn();
  // True if more is left to report at once.
  bool add_to(protocol::BrokerHeartbeatRequest& heartbeat);

 private:
  struct Role;
  struct Taken;
  struct Conflict {
    LeaderEpoch epoch;
    BrokerId replica;
  };

  Role role_of(const TopicPartition& id);
  StepHold hold_unless_stalled(Step& step, size_t lane);
  void take_role(StepHold hold, PartitionLane& lane, const std::shared_ptr<Partition>& partition, Role role,
                 Offset high_watermark);
  std::optional<LogEndReporter::Report> report_log_end(Partition& partition, const Role& role);
  void on_taken(Step& step, const TopicPartition& id, const Role& role, const Taken& taken);
  void report_after_flush(const TopicPartition& id, Partition& partition);
  void update_now(const TopicPartition& id);
  void unfollow(const TopicPartition& id);

  LocalReplicas& replicas_;
  const AssignmentParts& p_ = replicas_.parts();
  LogEndReporter log_ends_;
  std::map<TopicPartition, Conflict>
      conflicts_;  // until the metadata shows that the controller has seen them
  std::set<TopicPartition> defended_;
  DelayedRemovals late_reports_{p_.lane};
  bool shutting_down_ = false;
};

}  // namespace moldau
