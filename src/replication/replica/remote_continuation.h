// RemoteContinuation: a replica of a tiered partition that may lack uploaded records takes them over before it leads. It would
// otherwise give out their offsets again. Owner: the partition's lane.
#pragma once
#include "replication/replica/partition_follower.h"

namespace moldau {

class PartitionAppender;

class RemoteContinuation {
 public:
  RemoteContinuation(PartitionLog& owner, PartitionRole& role, PartitionFollower& follower)
      : owner_(owner), role_(role), follower_(follower) {}

  // Whether start() must succeed before the replica leads in `epoch`.
  bool is_needed(LeaderEpoch epoch, bool elected_uncleanly) const;
  // For a replica that follows nobody. `done` runs after the attempt, unless the partition retires or another attempt is running.
  void start(bool elected_uncleanly, io::Task done);
  // For a leader: aborts the uploaded transactions that start() could not, or an earlier leader did not. False: try again soon.
  bool abort_remaining(PartitionAppender& appender);

 private:
  using Found = Result<std::optional<ports::RemoteLogs::UploadedLog>>;

  bool is_blank() const;
  bool may_lack_committed(bool elected_uncleanly) const;
  void on_found(LeaderEpoch epoch, const Found& found);
  void abort_decided(LeaderEpoch epoch, OffsetAndEpoch last);
  void finish(LeaderEpoch epoch, bool succeeded);

  PartitionLog& owner_;
  PartitionRole& role_;
  PartitionFollower& follower_;
  LeaderEpoch ready_for_{0};     // it may lead in this epoch
  LeaderEpoch restarted_in_{0};  // above ready_for_: its transactions are not checked yet
  io::Task done_;
  io::Timer pause_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
