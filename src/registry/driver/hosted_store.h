// HostedStore: the Store as the one shard of _schemas. It serves the HTTP API on the partition's leader, for one leader epoch.
//
// Invariants
//   OneWriter      one write is planned at a time, and appended before the next is planned. So a plan sees the state that it changes
//   LaneStaysFree  schemas are parsed and compared in the pool, on a copy of the store, which also replays a write
//   ReadsGoFirst   each kind of Work has its own queue, so a slow check delays no read
//   LossSuspends   if the log may have lost its end, no id is given out until an operator has set the next one
//
// Owner: the partition's lane.
#pragma once
#include <atomic>
#include <deque>
#include <map>

#include "coordinator/runtime/shard.h"
#include "io/runtime.h"
#include "ports/registry.h"
#include "registry/api/routes.h"

namespace moldau::audit {
class AuditLog;
}

namespace moldau::registry {

class HostedStore final : public Shard {
 public:
  struct Parts {
    io::Runtime& runtime;
    audit::AuditLog* audit;                       // may be null
    std::function<void(std::string)> on_problem;  // gets each new result of problem_of(), on the lane
    std::atomic<int64_t>& versions;               // for the metrics; -1 while this broker does not lead
  };
  using Reply = ShardReply<ports::RegistryReply>;

  HostedStore(Parts parts, const ShardIdentity& identity);

  // An error means that the call may be repeated.
  void execute(ShardOperation& operation, ports::RegistryCall call, Permissions permissions, Reply reply);

  Status replay(Bytes key, std::optional<Bytes> value, Offset offset, ProducerId producer) override;
  // The topic has no transactions.
  void replay_end_transaction(ProducerId /*producer*/, bool /*committed*/) override {}
  void on_loaded(ShardOperation& operation, const ImageChange& change) override;
  void on_image(ShardOperation& /*operation*/, const ImageChange& /*change*/) override {}
  std::optional<Instant> next_deadline() const override { return record_at_; }
  void on_deadline(ShardOperation& operation) override;
  void on_unloaded() override;

 private:
  struct Job {
    std::shared_ptr<const ports::RegistryCall> call;
    Permissions permissions;
    Reply reply;
  };
  using Queue = std::deque<Job>;  // its first job is in the pool

  void start_first(ShardOperation& operation, Queue& queue);
  void finish(ShardOperation& operation, Job job, Outcome outcome, Store after);
  void suspend(std::string_view reason);
  void warn_of_foreign_records() const;
  void report_problem();

  const Parts p_;
  io::Lane& lane_;
  const Offset loaded_end_;
  Store store_;
  Offset replayed_end_{0};
  std::map<Work, Queue> queues_;
  std::optional<Instant> record_at_;  // set while the log lacks the highest id or the suspension
  std::string problem_;
};

}  // namespace moldau::registry
