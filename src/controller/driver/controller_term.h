// ControllerTerm: one time of being active: the image that runs ahead of what is committed, the brokers' sessions, and the
// answers that wait. Gone with the leadership. Owner: the control lane.
#pragma once
#include <deque>
#include <functional>
#include <map>

#include "controller/admin/acl_planner.h"
#include "controller/admin/token_planner.h"
#include "controller/damage/damage_reports.h"
#include "controller/driver/change_summary.h"
#include "controller/driver/healer.h"
#include "controller/driver/periodic_work.h"
#include "controller/liveness/reported_clocks.h"
#include "controller/state/controller_view.h"
#include "controller/status/controller_status.h"
#include "controller/status/observed_state.h"
#include "io/runtime.h"
#include "raft/driver/raft_driver.h"
#include "raft/metadata/metadata_follower.h"

namespace moldau {

class ControllerTerm : public std::enable_shared_from_this<ControllerTerm> {
 public:
  using Finish = std::move_only_function<void(Status)>;

  ControllerTerm(io::Runtime& runtime, RaftDriver& raft, MetadataFollower& follower,
                 const ControllerOptions& options, LeaderEpoch epoch);

  // The first thing: the records of activation, sessions for the brokers. An error: this term can't be.
  // `new_cluster_id`: of a cluster that begins without one; may be empty where it doesn't.
  Status activate(const RecordBuffer& bootstrap, std::string_view new_cluster_id);
  // The last: all who wait are answered NOT_CONTROLLER.
  void end();

  ControllerView view() const {
    return {replay_.image(),
            derived_.index(),
            sessions_,
            options_,
            raft_.voter_history().kraft_version(),
            {},
            &derived_.log_ends(),
            &damage_,
            options_.degradation_detection ? &degraded_ : nullptr};
  }
  BrokerSessions& sessions() { return sessions_; }
  const PreferredReplicas& preferred_replicas() const { return derived_.preferred(); }
  const RunningOperations& operations() const { return derived_.operations(); }
  LogEndReports& log_ends() { return derived_.log_ends(); }
  // Keeps the heartbeat's other reports, and tries the elections of its log ends after it.
  void report_log_ends(const protocol::BrokerHeartbeatRequest& heartbeat);
  // Keeps the broker's clock, and tells it those of the other nodes.
  void compare_clocks(const protocol::BrokerHeartbeatRequest& heartbeat,
                      protocol::BrokerHeartbeatResponse& response);
  DamageReports& damage() { return damage_; }
  Healer& healer() { return healer_; }
  RandomStream& random() { return random_; }
  AclIndex& acl_index() { return acl_index_; }
  TokenIndex& token_index() { return token_index_; }
  std::vector<BrokerId> voters() const { return raft_.quorum().voters().ids(); }
  LeaderEpoch epoch() const { return epoch_; }
  Offset next_offset() const { return raft_.next_offset(); }
  Instant now() const { return lane_.clock().now(); }
  WallMs wall_ms() const { return runtime_.clock().wall_ms(); }

  // Appends and replays. After an error nothing has changed, or with !atomic what came before it has.
  // The changes are logged with `why` when they are committed; an empty `why` logs nothing.
  Status apply(const RecordBuffer& records, bool atomic, const Cause& cause, std::string_view why = {});
  // Of what nobody waits for: false after an error, which is logged.
  bool apply_own(const OwnPlan& plan, const Cause& cause, std::string_view why);
  // An operation that ends at its limit goes on: those who watch see it meanwhile.
  void note_pass(const Cause& cause, size_t records, bool more) {
    derived_.operations().note_pass(cause, records, more, now());
  }
  void warn(std::string_view line);
  void inform(std::string_view line);
  // What planners have refused because the state machines don't have it: logged, and counted.
  void report_refused(const std::vector<std::string>& refused);
  // For those who watch.
  ControllerStatus status();
  metrics::ElectionCounts log_end_elections() const { return derived_.log_end_elections(); }
  Vacancies::Counts vacancies() const { return derived_.vacancies().counts(); }
  PartitionHistory history(std::string_view topic, PartitionId partition) const {
    return history_of(view(), derived_.transitions(), committed_end_, topic, partition);
  }
  // Calls finish when everything that was applied so far is committed and shown, or the term has ended.
  void when_shown(Finish finish);
  // The same, but at most 250 ms after the commit. For requests of nodes: this node's own data disks may hold up its image.
  void when_shown_or_late(Finish finish);
  // Calls finish when everything that was applied so far is committed, or the term has ended.
  void when_committed(Finish finish);
  void on_committed(Offset end);
  // Sessions have changed: sees to it that the next one that runs out is noticed.
  void watch_sessions();
  // Ends the session of a broker whose process has ended, and fences the broker.
  void fence_crashed(BrokerId id, BrokerEpoch epoch, const std::string& evidence);

 private:
  // Also tells of brokers that become another one, of changed configurations and of unclean elections.
  class Derived final : public ObservedState {
   public:
    Derived(ControllerTerm& term, PeriodicWork& work) : term_(term), work_(work) {}
    void on_partition(const TopicImage& topic, PartitionId partition, const PartitionRegistration* before,
                      const PartitionRegistration& after) override;
    void on_broker(BrokerId id, const BrokerRegistration* before, const BrokerRegistration* after) override {
      changes.on_broker(id, before, after);
      ObservedState::on_broker(id, before, after);
      work_.note(id, before, after);
      term_.healer_.note_broker(id, before, after);
    }
    void on_config(const ConfigResource& resource) override {
      changes.on_config(resource);
      work_.review_reassignments();
    }
    void on_topic_created(const TopicImage& topic) override {
      changes.on_topic_created(topic);
      ObservedState::on_topic_created(topic);
    }
    void on_topic_deleted(const TopicImage& topic) override {
      changes.on_topic_deleted(topic);
      ObservedState::on_topic_deleted(topic);
    }
    void on_feature(const std::string& name) override { changes.on_feature(name); }
    void on_client_quotas() override { changes.on_client_quotas(); }
    void on_security() override { changes.on_security(); }

    ChangeSummary changes;
    std::map<BrokerId, int64_t> only_replica_elections;  // unclean ones, not logged yet

   private:
    ControllerTerm& term_;
    PeriodicWork& work_;
  };
  struct Waiting {
    Offset end;  // of what has to be shown, or committed
    Finish finish;
  };

  Status append(std::span<const Bytes> batch, const Cause& cause);
  void note_fencing(const Cause& cause, bool was_fenced);
  void log_when_committed(std::vector<std::string> lines, std::string_view why);
  void register_after_upgrade();
  void resign_soon(std::string why);
  void expect_shown();
  void fence_one_stale_broker();
  // One pass of it, and then the next one.
  void fence(const BrokerSessions::Expired& stale, Operation operation, const std::string& why);

  io::Runtime& runtime_;
  io::Lane& lane_;
  RaftDriver& raft_;
  MetadataFollower& follower_;
  const ControllerOptions& options_;
  const LeaderEpoch epoch_;
  const Instant active_since_;
  PeriodicWork work_;
  Healer healer_{*this, runtime_};
  Derived derived_{*this, work_};
  ImageReplay replay_;  // nobody else sees its image, so that changes are made in place
  DamageReports damage_;
  DegradedBrokers degraded_{3 * options_.session_timeout};
  BrokerSessions sessions_;
  ReportedClocks clocks_{active_since_};
  RandomStream random_;
  AclIndex acl_index_;
  TokenIndex token_index_;
  Offset applied_end_;
  Offset committed_end_;
  std::deque<Waiting> waiting_;  // to be shown, by end
  std::deque<Waiting> waiting_for_commit_;
  bool expecting_ = false;
  bool ended_ = false;
  int64_t illegal_transitions_ = 0;
  std::deque<std::string> last_refused_;  // at most kMostRefusedShown
  int64_t crashes_ = 0;
  std::deque<DetectedCrash> last_crashes_;  // at most kMaxCrashesShown
  std::map<BrokerId, Fencing> fencings_;
  io::Timer session_timer_;
};

}  // namespace moldau
