#include "controller/driver/controller_term.h"

#include <fmt/format.h>

#include "base/assert.h"
#include "base/simulation_hooks.h"
#include "controller/activation.h"
#include "controller/broker_planner.h"
#include "controller/election/unclean_notice.h"
#include "controller/healing/journal.h"
#include "controller/state/demoted_brokers.h"
#include "controller/state/plan_batches.h"
#include "metadata/degraded_deadline.h"

namespace moldau {
namespace {

constexpr std::string_view kComponent = "controller";
// The batch header and each record's framing. A whole batch must fit the smallest metadata.log.segment.bytes.
constexpr size_t kMaxBatchOverhead = 128 + 24 * kMaxRecordsPerPlan;

// An unfencing in several passes makes a broker leader before it is unfenced, and the controller may change in between.
bool is_relied_on(const ClusterIndex& index, const BrokerRegistration& broker) {
  return !broker.fenced || index.leads_any(broker.id);
}

bool bears_on_defaults(Operation operation) {
  using enum Operation;
  return operation == kBrokerRegistration || operation == kControllerRegistration ||
         operation == kUnregistration || operation == kConfiguration || operation == kFeatures;
}

std::array<uint64_t, 4> seed_from(io::Random& random) {
  return {random.next(), random.next(), random.next(), random.next()};
}

}  // namespace

ControllerTerm::ControllerTerm(io::Runtime& runtime, RaftDriver& raft, MetadataFollower& follower,
                               const ControllerOptions& options, LeaderEpoch epoch)
    : runtime_(runtime),
      lane_(runtime.control_lane()),
      raft_(raft),
      follower_(follower),
      options_(options),
      epoch_(epoch),
      active_since_(runtime.clock().now()),
      work_(*this, lane_, options_),
      replay_(follower.replay(), derived_),
      sessions_(options.session_timeout),
      random_(seed_from(runtime.random())),
      applied_end_(raft.next_offset()),
      committed_end_(applied_end_) {}  // a leader is active once all before it is committed

Status ControllerTerm::activate(const RecordBuffer& bootstrap, std::string_view new_cluster_id) {
  TRY_ASSIGN(const Activation activation, plan_activation(replay_, bootstrap, options_, new_cluster_id));
  if (!activation.what.empty()) runtime_.logger().info(kComponent, activation.what);
  TRY(apply(activation.records, false, {Operation::kControllerFailover}));
  TRY(check_supported(replay_.image().features()));
  derived_.set_now(lane_.clock().now());
  derived_.rebuild(replay_.image());
  const healing::Journal journal = healing::Journal::read(replay_.image());
  for (const auto& [which, move] : journal.moves)
    derived_.transitions().note_own_move(
        which, {move.reason == healing::Reason::kGrowth ? Operation::kGrowth : Operation::kHealing});
  if (const Vacancies::Counts found = vacancies(); found.vacancies > 0)
    runtime_.logger().info(kComponent, fmt::format("found {} placeholder replica(s) in {} partition(s)",
                                                   found.vacancies, found.partitions));
  TRY(apply(plan_own_registration(replay_.image(), options_), true,
            {Operation::kControllerRegistration, options_.node_id}));
  const Instant now = lane_.clock().now();
  replay_.image().brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    // This node's own broker was in the process before this one: nobody has to wait until its session runs out.
    if (is_relied_on(derived_.index(), broker) && id != options_.node_id)
      sessions_.inherit(id, broker.epoch, now);
  });
  watch_sessions();
  work_.start();
  healer_.start();
  return {};
}

void ControllerTerm::end() {
  ended_ = true;
  work_.stop();
  healer_.stop();
  session_timer_.cancel();
  for (auto* waiting : {&waiting_for_commit_, &waiting_}) {
    for (Waiting& w : *waiting)
      w.finish(fail(ErrorCode::kNotController, "this node is no longer the active controller"));
    waiting->clear();
  }
}

Status ControllerTerm::apply(const RecordBuffer& records, bool atomic, const Cause& cause,
                             std::string_view why) {
  if (records.empty()) return {};
  const ClusterImage& image = replay_.image();
  // An empty image has no version: its first records are not atomic.
  const MetadataVersion& version = image.empty() ? metadata_versions().front() : image.metadata_version();
  TRY_ASSIGN(const auto batches, batches_of(records, atomic, version,
                                            {kMaxRecordsPerPlan, kMaxRaftBatchBytes - kMaxBatchOverhead}));
  const bool could_register = image.empty() || version.controller_registration;
  if (cause.operation == Operation::kSecurity) derived_.changes.remember_acls(image.security());
  Status appended;
  for (size_t i = 0; appended && i < batches.size(); ++i) appended = append(batches[i], cause);
  std::vector<std::string> lines = derived_.changes.take_lines();
  if (!why.empty() && !replay_.in_transaction()) log_when_committed(std::move(lines), why);
  if (!appended) return appended;
  if (!could_register) register_after_upgrade();
  if (bears_on_defaults(cause.operation)) work_.review_defaults();
  if (cause.operation == Operation::kReassignment || cause.operation == Operation::kConfiguration)
    work_.note_throttles();
  if (cause.operation == Operation::kTopicDeletion) work_.review_throttles();
  work_.elect_soon();
  healer_.wake();
  for (const std::string& news : derived_.vacancies().take_news())
    runtime_.logger().limited(io::Level::kInfo, kComponent, news);
  return {};
}

void ControllerTerm::log_when_committed(std::vector<std::string> lines, std::string_view why) {
  if (lines.empty()) return;
  when_committed([&logger = runtime_.logger(), lines = std::move(lines),
                  why = std::string(why)](const Status& committed) {
    const std::string_view doubt =
        committed ? "" : " (unconfirmed: the active controller changed before the commit)";
    for (const std::string& line : lines)
      logger.info(kComponent, fmt::format("{}; cause: {}{}", line, why, doubt));
  });
}

// Standby controllers register when they see a metadata.version that has the record. The active one does it here.
void ControllerTerm::register_after_upgrade() {
  if (!replay_.image().metadata_version().controller_registration) return;
  OwnPlan plan;
  plan.records = plan_own_registration(replay_.image(), options_);
  apply_own(plan, {Operation::kControllerRegistration, options_.node_id},
            "the registration of this controller");
}

void ControllerTerm::note_fencing(const Cause& cause, bool was_fenced) {
  const BrokerRegistration* broker = replay_.image().broker(cause.node);
  if (!broker || !broker->fenced)
    fencings_.erase(cause.node);
  else if (!was_fenced)
    fencings_[cause.node] = {now(), cause.operation};
  else if (cause.operation == Operation::kBrokerRegistration)
    fencings_[cause.node].cause = cause.operation;
}

Status ControllerTerm::append(std::span<const Bytes> batch, const Cause& cause) {
  const Result<Offset> end = raft_.append(epoch_, batch);
  if (!end) {
    if (replay_.in_transaction()) resign_soon(end.error().message);  // the next epoch aborts the transaction
    return std::unexpected(end.error());
  }
  Offset offset = *end - static_cast<int64_t>(batch.size() - 1);
  derived_.set_now(now());
  const WallMs at = runtime_.clock().wall_ms();
  const BrokerRegistration* subject = replay_.image().broker(cause.node);
  const bool was_fenced = subject && subject->fenced;
  for (Bytes record : batch) {
    derived_.begin_record(record, offset, at, cause);
    derived_.changes.begin_record(record);
    const Status replayed = replay_.replay(record, {offset, epoch_, at});
    ASSERT(replayed, "a planner made a record that replay refuses");
    ++offset;
  }
  applied_end_ = offset;
  note_fencing(cause, was_fenced);
  for (const auto& [broker, count] : std::exchange(derived_.only_replica_elections, {}))
    runtime_.logger().limited(
        io::Level::kWarn, kComponent,
        fmt::format(
            "broker {} restarted after an unclean shutdown and again leads {} partition(s) as their only "
            "replica. As in Kafka, each counts as an unclean election: records that had not reached "
            "the disk are lost if the machine crashed",
            broker.value, count));
  return {};
}

// Posted, because resigning destroys this object.
void ControllerTerm::resign_soon(std::string why) {
  lane_.post([this, weak = weak_from_this(), why = std::move(why)] {
    const std::shared_ptr<ControllerTerm> alive = weak.lock();
    if (alive && !ended_) raft_.resign(epoch_, why);
  });
}

bool ControllerTerm::apply_own(const OwnPlan& plan, const Cause& cause, std::string_view why) {
  report_refused(plan.refused);
  note_pass(cause, plan.records.size(), plan.more);
  if (plan.records.empty()) return true;
  const Status applied = apply(plan.records, plan.atomic, cause, why);
  if (!applied)
    runtime_.logger().limited(io::Level::kError, kComponent,
                              fmt::format("cannot write to the metadata log: {}; cause of the write: {}",
                                          applied.error().message, why));
  return applied.has_value();
}

void ControllerTerm::report_log_ends(const protocol::BrokerHeartbeatRequest& heartbeat) {
  work_.elect_soon();
  const BrokerId id(heartbeat.broker_id);
  const Instant at = now();
  const bool changed =
      options_.degradation_detection &&
      degraded_.add(heartbeat, at,
                    degraded_.is_missed(id) && derived_.index().leads_alone(replay_.image(), id));
  const DegradedBrokers::Verdict* verdict = degraded_.find(id);
  if (verdict) reached<"a broker is degraded">();
  if (verdict && verdict->is_slow) reached<"a broker is slow">();
  if (changed)
    warn(fmt::format("broker {} is {}", id.value,
                     verdict ? "degraded: " + verdict->cause : "no longer degraded"));
  if (changed) healer().wake();
  // A verdict that is only held keeps the broker out, but takes nothing more from it.
  if ((verdict && !verdict->is_held) || std::ranges::any_of(heartbeat.disks, BrokerSessions::is_full) ||
      (is_demoted(replay_.image(), id) && derived_.index().led_by(id) > 0))
    work_.review_unfit(id);
  for (const auto& silent : heartbeat.silent_leaders)
    if (options_.degradation_detection && silent.silent_ms >= to_ms(degraded_deadline()) &&
        heartbeat.stalled_ms == 0 && !degraded_.is_reached(BrokerId(silent.broker_id), at) &&
        sessions_.backdate(BrokerId(silent.broker_id),
                           at - std::min(from_ms(silent.silent_ms), options_.session_timeout)))
      watch_sessions();
  if (damage_.add(replay_.image(), heartbeat)) work_.review_reassignments();
  if (!heartbeat.damaged.empty()) work_.review_damaged_leaders();
}

void ControllerTerm::compare_clocks(const protocol::BrokerHeartbeatRequest& heartbeat,
                                    protocol::BrokerHeartbeatResponse& response) {
  if (heartbeat.clock_ms < 0) return;
  const BrokerId broker(heartbeat.broker_id);
  clocks_.note(raft_.leader().leader, now(), wall_ms());
  clocks_.note(broker, now(), heartbeat.clock_ms);
  const ReportedClocks::Range others = clocks_.besides(broker, now(), replay_.image().brokers().size() > 1);
  response.earliest_clock_ms = others.earliest;
  response.latest_clock_ms = others.latest;
}

void ControllerTerm::Derived::on_partition(const TopicImage& topic, PartitionId partition,
                                           const PartitionRegistration* before,
                                           const PartitionRegistration& after) {
  if (before) {  // first, because the new leader epoch ends the reports
    const std::string line = describe_unclean_election(term_.view(), topic, partition, *before, after);
    if (!line.empty() && before->replicas.size() == 1 && after.replicas.size() == 1 &&
        before->replicas.raw()[0] == after.leader.value)
      ++only_replica_elections[after.leader];
    else if (!line.empty())
      term_.runtime_.logger().limited(io::Level::kWarn, kComponent, line);
    if (after.isr.size() > before->isr.size() && after.replicas.contains(BrokerId(-1)))
      term_.work_.review_placeholders();
    if (before->is_reassigning() && !after.is_reassigning()) term_.work_.review_throttles();
  }
  changes.on_partition(topic, partition, before, after);
  ObservedState::on_partition(topic, partition, before, after);
}

void ControllerTerm::warn(std::string_view line) {
  runtime_.logger().warn(kComponent, line);
}

void ControllerTerm::inform(std::string_view line) {
  runtime_.logger().info(kComponent, line);
}

void ControllerTerm::report_refused(const std::vector<std::string>& refused) {
  for (const std::string& why : refused) {
    runtime_.logger().limited(io::Level::kError, kComponent, "refused an illegal transition of " + why);
    if (last_refused_.size() == kMostRefusedShown) last_refused_.pop_front();
    last_refused_.push_back(why);
  }
  illegal_transitions_ += static_cast<int64_t>(refused.size());
}

ControllerStatus ControllerTerm::status() {
  return observe(view(), derived_.operations(),
                 {.epoch = epoch_,
                  .active_since = active_since_,
                  .applied_end = applied_end_,
                  .committed_end = committed_end_,
                  .vacancies = vacancies(),
                  .illegal_transitions = illegal_transitions_,
                  .last_refused = {last_refused_.begin(), last_refused_.end()},
                  .crashes = crashes_,
                  .last_crashes = {last_crashes_.begin(), last_crashes_.end()},
                  .fencings = fencings_,
                  .healing = healer_.status()},
                 now());
}

void ControllerTerm::when_committed(Finish finish) {
  waiting_for_commit_.push_back({applied_end_, std::move(finish)});
  on_committed(committed_end_);
}

void ControllerTerm::on_committed(Offset end) {
  committed_end_ = end;
  while (!waiting_for_commit_.empty() && waiting_for_commit_.front().end <= end) {
    Waiting ready = std::move(waiting_for_commit_.front());
    waiting_for_commit_.pop_front();
    ready.finish({});
  }
}

void ControllerTerm::when_shown(Finish finish) {
  waiting_.push_back({applied_end_, std::move(finish)});
  expect_shown();
}

void ControllerTerm::when_shown_or_late(Finish finish) {
  static constexpr Duration kMaxWaitAfterCommit = std::chrono::milliseconds(250);
  struct Race {
    Finish finish;
    io::Timer timer;
    void end(Status status) {
      if (finish) std::exchange(finish, nullptr)(std::move(status));
    }
  };
  const auto race = std::make_shared<Race>(std::move(finish));
  when_shown([race](Status status) { race->end(std::move(status)); });  // owns it, and so the timer
  when_committed([this, weak = std::weak_ptr(race)](const Status& status) {
    if (const auto race = weak.lock(); race && status)
      race->timer = lane_.after(kMaxWaitAfterCommit, [weak] { weak.lock()->end({}); });
  });
}

void ControllerTerm::expect_shown() {
  if (expecting_ || waiting_.empty()) return;
  expecting_ = true;
  follower_.when_published(waiting_.front().end, [this, weak = weak_from_this()] {
    const std::shared_ptr<ControllerTerm> alive = weak.lock();
    if (!alive || ended_) return;
    expecting_ = false;
    while (!waiting_.empty() && waiting_.front().end <= follower_.published_end()) {
      Waiting ready = std::move(waiting_.front());
      waiting_.pop_front();
      ready.finish({});
    }
    expect_shown();
  });
}

void ControllerTerm::watch_sessions() {
  session_timer_.cancel();
  if (const auto at = sessions_.next_expiry())
    session_timer_ = lane_.at(*at, [this] { fence_one_stale_broker(); });
}

// One at a time: each fencing is planned on the image that has the ones before.
void ControllerTerm::fence_one_stale_broker() {
  // The next controller inherits the sessions, so it fences the brokers if they are really gone.
  if (options_.degradation_detection && raft_.quorum().voters().ids().size() > 1 &&
      sessions_.suggest_own_fault(replay_.image(), options_.node_id, now(),
                                  [this](BrokerId id) { return degraded_.is_reached(id, now()); }))
    return resign_soon("a live broker, or most brokers, no longer reach this controller");
  if (const auto expired = sessions_.take_expired(lane_.clock().now())) {
    const BrokerRegistration* broker = replay_.image().broker(expired->id);
    if (broker && broker->epoch == expired->epoch && is_relied_on(derived_.index(), *broker)) {
      runtime_.logger().warn(kComponent,
                             fmt::format("broker {} sent no heartbeat for {} ms and will be fenced",
                                         expired->id.value, to_ms(options_.session_timeout)));
      fence(*expired, Operation::kBrokerFailure,
            fmt::format("the session of broker {} expired", expired->id.value));
    }
  }
  watch_sessions();
}

void ControllerTerm::fence_crashed(BrokerId id, BrokerEpoch epoch, const std::string& evidence) {
  const BrokerRegistration* broker = replay_.image().broker(id);
  if (!broker || broker->epoch != epoch) return;
  sessions_.end(id);
  watch_sessions();
  if (!is_relied_on(derived_.index(), *broker)) return;
  runtime_.logger().warn(kComponent,
                         fmt::format("broker {} has crashed and will be fenced: {}", id.value, evidence));
  ++crashes_;
  if (last_crashes_.size() == kMaxCrashesShown) last_crashes_.pop_front();
  last_crashes_.push_back({id, wall_ms(), evidence});
  fence({id, epoch}, Operation::kBrokerCrash, fmt::format("broker {} crashed", id.value));
}

void ControllerTerm::fence(const BrokerSessions::Expired& stale, Operation operation,
                           const std::string& why) {
  const Cause cause{operation, stale.id};
  const BrokerRegistration* broker = replay_.image().broker(stale.id);
  if (!broker || broker->epoch != stale.epoch ||
      !is_relied_on(derived_.index(), *broker)) {  // since the pass before
    note_pass(cause, 0, false);
    return sessions_.end_leaving(stale.id);
  }
  const OwnPlan plan = plan_fencing(view(), stale.id);
  if (!apply_own(plan, cause, why)) {
    sessions_.touch(stale.id, stale.epoch, lane_.clock().now());
    sessions_.end_leaving(stale.id);
    watch_sessions();
  } else if (plan.more) {
    sessions_.begin_leaving(stale.id);
    lane_.post([this, weak = weak_from_this(), stale, operation, why] {
      const std::shared_ptr<ControllerTerm> alive = weak.lock();
      if (alive && !ended_) fence(stale, operation, why);
    });
  } else {
    sessions_.end_shutdown(stale.id);
    sessions_.end_leaving(stale.id);
  }
}

}  // namespace moldau
