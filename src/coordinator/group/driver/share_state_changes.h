// ShareStateChanges: runs the changes that one shard's StatePlanner plans, one at a time for each group.
// Owner: the shard's HostedGroups.
#pragma once
#include <list>
#include <map>

#include "coordinator/group/driver/share_state_calls.h"
#include "coordinator/group/share/state_planner.h"
#include "coordinator/runtime/shard.h"
#include "io/logger.h"

namespace moldau {

class ShareStateChanges {
 public:
  struct Parts {
    io::Lane& lane;
    io::Logger& logger;
    ports::ShareStatePort& port;
    share_group::StatePlanner& planner;
    std::function<Status(ShardOperation&, Effects)> perform;
  };
  using Begin =
      std::move_only_function<Result<share_group::PlannedChange>(share_group::StatePlanner&, Instant)>;
  using Reply = ShardReply<share_group::ChangeResult>;

  explicit ShareStateChanges(Parts parts) : p_(std::move(parts)) {}

  // Calls `begin` when the group's earlier changes have ended. `reply` runs once the result is committed.
  void submit(ShardOperation& operation, const std::string& group, Begin begin, Reply reply);

  std::optional<Instant> next_deadline() const { return p_.planner.next_deadline(); }
  // False if no deadline has passed.
  bool resume_due(ShardOperation& operation);
  void on_unloaded();

 private:
  struct Job {
    Begin begin;
    Reply reply;
    Instant submitted;
    share_group::StateChange change = {};
    share_group::ChangeResult result = {};
    std::unique_ptr<ShareStateCalls> calls = nullptr;
  };
  using Queues = std::map<std::string, std::list<Job>>;  // by group; the first job is running
  using Queue = Queues::iterator;
  using Summaries = std::vector<ShareStateCalls::Summary>;

  void start_next(ShardOperation& operation, Queue queue);
  Status begin(ShardOperation& operation, Job& job) const;
  void send_when_stored(ShardOperation& operation, Queue queue);
  void remove(Queue queue);
  void read_summaries(Queue queue);
  void initialize(Queue queue, Summaries found);
  void send(Queue queue, ShareStateCalls::Call call);
  void call_each(Queue queue, ShareStateCalls::Call call, ShareStateCalls::Done done) const;
  void abandon(ShardOperation& operation, Queue queue, ErrorCode error);
  void finish(ShardOperation& operation, Queue queue);

  const Parts p_;
  ShardScheduler schedule_;
  Queues queues_;
};

}  // namespace moldau
