// Controller: the active controller: operations come in, plans go to the log, answers leave when they are committed and shown.
// Owner: the control lane; the port may be called anywhere.
//
//   call ──► plan(image, request) ──► raft append ──► replay into the controller's image ──► committed ──► shown ──► answer
//
// Invariants
//   C1  an operation is planned on an image that has all operations before it, committed or not; it is planned, appended and
//       replayed in one go, so operations never interleave
//   C2  an answer leaves only when its records are committed and all lanes of this node have them; one without records only
//       when what it was planned on is
//   C3  on loss of leadership the term's image is dropped, and all who wait are answered NOT_CONTROLLER; the next term begins
//       with what was committed
//   C4  a heartbeat that changes nothing waits for nothing
//   C5  a broker's registration is answered when it is committed: this node's own may be shown much later, when all its logs
//       are loaded
//   C7  a cluster's id is made up only by who begins its log, at the earliest when every voter has been heard or had its time: one of
//       them may have been formatted for a cluster (KIP-1262). Nobody uses the id before it is committed
//   C6  an operation on a broker with very many partitions goes in passes, each planned on an image that has the ones before;
//       other operations, heartbeats above all, get their turn in between
//   C8  a request from the control lane (another node's, or this broker's own) is answered shortly after its commit even if C2
//       is not met yet, so that a stalled data disk here doesn't hold up the cluster
#pragma once
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string_view>

#include "controller/driver/controller_metrics.h"
#include "controller/state/controller_options.h"
#include "controller/status/controller_status.h"
#include "io/lifetime.h"
#include "io/runtime.h"
#include "metadata/record_buffer.h"
#include "ports/controller.h"
#include "raft/driver/raft_driver.h"
#include "raft/metadata/metadata_follower.h"

namespace moldau {

class ControllerTerm;
class CrashWatch;

class Controller final : public RaftListener, public ports::ControllerPort {
 public:
  // `bootstrap`: the records that a new cluster begins with. Add it to raft after the follower. `on_fatal` runs on the control lane: a person
  // has to decide something before this node may lead.
  Controller(io::Runtime& runtime, RaftDriver& raft, MetadataFollower& follower, ControllerOptions options,
             RecordBuffer bootstrap, std::function<void(const Error&)> on_fatal = {});
  ~Controller() override;

  // Before the node stops: refuses what comes from now on, as if it were active no more. `done` runs on the control lane once what came
  // before is committed and answered, or after a second: who is told NOT_CONTROLLER asks again, and would find it done already.
  void retire(io::Task done);
  // Another controller lacks the feature, and would stop at its record. No effect once the cluster has begun.
  void omit_from_bootstrap(std::string_view feature);
  // For a node that has started unformatted, once its directories have the id.
  void set_cluster_id(const std::string& id) { options_.cluster_id = id; }

  bool is_active() const {
    return term_ != nullptr;
  }  // on the control lane, as the next three; none: it isn't
  std::optional<ControllerStatus> status() const;
  metrics::ControllerSample sample() const;  // zeros on a standby
  std::optional<PartitionHistory> history(std::string_view topic, PartitionId partition) const;

  // To be called on the control lane when a connection to a controller listener has closed. It may outlive this object.
  std::function<void(const io::Endpoint& peer)> close_observer();

  // ports::ControllerPort
  void execute(ports::ControllerCommand command) override;

  // RaftListener
  Status on_commit(const CommittedBatch& batch) override;
  void on_leader_change(const LeaderAndEpoch& leader) override;

 private:
  // One pass of the command. It is planned again as long as there is more, and then completed.
  void operate(ports::ControllerCommand command);
  // Holds the command back while reports that it needs are on their way, for `waited` so far.
  void operate_when_reported(ports::ControllerCommand command, Duration waited);
  template <class Request>
  void change_voters(ports::ControllerCommand command);

  void begin_term(LeaderEpoch epoch, Instant hear_until);
  void refuse_to_lead(LeaderEpoch epoch, const Error& why);
  // Of a cluster that this node begins without having been told its id.
  Result<std::string> new_cluster_id();
  bool has_heard_all_voters() const;
  std::string known_cluster_id() const;  // empty: nobody knows yet

  io::Runtime& runtime_;
  io::Lane& lane_;
  RaftDriver& raft_;
  MetadataFollower& follower_;
  ControllerOptions options_;
  RecordBuffer bootstrap_;
  std::function<void(const Error&)> on_fatal_;
  io::Timer hint_timer_;
  bool retiring_ = false;
  io::Timer retire_timer_;
  std::list<io::Timer> held_commands_;
  std::shared_ptr<ControllerTerm> term_;     // null: not active
  std::unique_ptr<CrashWatch> crash_watch_;  // null: broker.crash.detection.enable is false
  io::Lifetime lifetime_;
};

}  // namespace moldau
