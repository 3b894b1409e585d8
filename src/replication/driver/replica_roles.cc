#include "replication/driver/replica_roles.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/planted_bug.h"
#include "metadata/backup/topic_restore.h"
#include "metadata/deleted_topics.h"
#include "metadata/peers.h"

namespace moldau {
namespace {

std::vector<BrokerId> broker_ids(const ReplicaList& list) {
  std::vector<BrokerId> out;
  for (const int32_t id : list.raw()) out.emplace_back(id);
  return out;
}

Leader::Term term_of(const PartitionRegistration& partition) {
  Leader::Term term{.epoch = partition.leader_epoch,
                    .partition_epoch = partition.partition_epoch,
                    .replicas = broker_ids(partition.replicas),
                    .isr = broker_ids(partition.isr),
                    .slack = partition.slack,
                    .hand_over = partition.hand_over,
                    .reassigning = partition.is_reassigning(),
                    .adding = broker_ids(partition.adding_replicas),
                    .removing = broker_ids(partition.removing_replicas),
                    .recovering = partition.recovery_state == LeaderRecoveryState::kRecovering,
                    .has_eligible = !partition.elr.empty()};
  if (partition.slack == 0) return term;
  term.other_members = broker_ids(partition.elr);
  for (const int32_t id : partition.last_known_elr.raw()) term.other_members.emplace_back(id);
  return term;
}

std::vector<BrokerId> replicas_that_cannot_join(const ClusterImage& image,
                                                const PartitionRegistration& partition) {
  std::vector<BrokerId> offline;
  if (is_planted(PlantedBug::kRepeatsRefusedProposal)) return offline;
  for (const int32_t id : partition.replicas.raw()) {
    const BrokerRegistration* broker = image.broker(BrokerId(id));
    if (!broker || !broker->is_active() || !broker->has_online_dir(partition.directory_of(broker->id)))
      offline.emplace_back(id);
  }
  return offline;
}

ConflictStanding standing_of(const ClusterImage& image, const PartitionRegistration& partition,
                             BrokerId self) {
  if (!has_moldau_rules(image, partition)) return ConflictStanding::kUnsupported;
  if (partition.may_truncate.contains(self)) return ConflictStanding::kMayTruncate;
  return partition.in_conflict.contains(self) ? ConflictStanding::kInConflict : ConflictStanding::kDefends;
}

bool owes_sync(const Partition& partition) {
  return partition.options().log.flush_messages <= 1 &&
         partition.log().synced_end() < partition.log().log_end();
}

void report_undeletions(Partition& partition, const Undeletions& undeletions) {
  for (const auto& [first, markers] : undeletions) partition.appender().on_undeleted(first, markers);
}

}  // namespace

// What the metadata gives this broker to do for a partition.
struct ReplicaRoles::Role {
  Leader::Term term;
  BrokerId leader = kNoBroker;
  std::optional<io::Endpoint> at;  // of a leader that is to be fetched from
  bool fetches = true;             // false: what is fetched now comes to an end
  bool awaits_election = false;
  bool member = false;   // of the ISR, the ELR or the last known ELR
  bool in_sync = false;  // in the ISR of a leader
  ConflictStanding standing = ConflictStanding::kUnsupported;
  std::vector<BrokerId> given_up = {};
  bool clean_member = false;     // of the ISR or the ELR
  Undeletions undeletions = {};  // for the leader
};

struct ReplicaRoles::Taken {
  bool leads = false;
  bool new_epoch = false;
  std::optional<LogPosition> fetch_from;
  std::optional<LogEndReporter::Report> log_end;
};

ReplicaRoles::Role ReplicaRoles::role_of(const TopicPartition& id) {
  const ClusterImage& image = replicas_.image();
  const PartitionRegistration& partition = *image.partition(id);
  const BrokerRegistration* own = image.broker(p_.self);
  Role role{.term = term_of(partition),
            .leader = partition.leader,
            .member = partition.is_member(p_.self),
            .in_sync = partition.has_leader() && partition.isr.contains(p_.self) && !(own && own->fenced),
            .standing = standing_of(image, partition, p_.self),
            .clean_member = partition.is_clean_member(p_.self)};
  if (role.standing == ConflictStanding::kInConflict && partition.has_leader())
    defended_.insert(id);
  else
    defended_.erase(id);
  if (const auto conflict = conflicts_.find(id); conflict != conflicts_.end()) {
    if (conflict->second.epoch != partition.leader_epoch || role.standing == ConflictStanding::kUnsupported)
      conflicts_.erase(conflict);
    else if (role.leader == p_.self)
      role.leader = kNoBroker;
  }
  if (is_restoring(image, image.topic(id.topic_id)->name)) role.leader = kNoBroker;
  if (role.leader == p_.self) {
    role.given_up = broker_ids(partition.may_truncate);
    role.term.offline = replicas_that_cannot_join(image, partition);
    role.undeletions = undeletions_of(image, id.topic_id);
    return role;
  }
  role.awaits_election = !partition.has_leader();
  if (const BrokerRegistration* leader = image.broker(role.leader); leader && !leader->fenced) {
    if (const RegisteredListener* listener = leader->listener(p_.following.listener))
      role.at = io::Endpoint{listener->host, listener->port};
  }
  role.fetches = role.leader.value >= 0 && (!shutting_down_ || partition.isr.contains(p_.self));
  return role;
}

void ReplicaRoles::add(Step& step, const TopicPartition& id, Opened opened) {
  const std::string& topic = replicas_.table().log(id).topic;
  const TopicOptions options = replicas_.options_of(topic);
  opened.log->update_options(options.log);  // they may have changed meanwhile
  PartitionLane& lane = replicas_.lane_of(id);
  lane.lane().run([this, hold = step.hold(), &lane, identity = Partition::Identity{id, topic}, options,
                   opened = std::move(opened), role = role_of(id)]() mutable {
    const auto partition =
        std::make_shared<Partition>(lane.host(), std::move(identity), options, std::move(opened.log));
    lane.add(partition);
    if (opened.holds_appends) partition->checkpoint().hold_appends();
    if (opened.at_start) partition->role().defence().on_start(partition->log().log_end());
    take_role(std::move(hold), lane, partition, std::move(role), opened.high_watermark);
  });
}

void ReplicaRoles::update(Step& step, const TopicPartition& id, bool options_changed) {
  const HostedLog& hosted = replicas_.table().log(id);
  std::optional<TopicOptions> options;
  if (options_changed) options = replicas_.options_of(hosted.topic);
  PartitionLane& lane = p_.partitions.lane(hosted.lane);
  lane.lane().run([this, hold = hold_unless_stalled(step, hosted.lane), id, &lane, role = role_of(id),
                   options]() mutable {
    const auto partition = lane.find(id);
    if (!partition) return p_.lane.run([hold = std::move(hold)]() mutable { hold.release(); });
    partition->when_back(
        [this, hold = std::move(hold), &lane, partition, role = std::move(role), options]() mutable {
          if (options) partition->set_options(*options);
          take_role(std::move(hold), lane, partition, std::move(role), partition->high_watermark());
        });
  });
}

// A hold for one update on `lane`, which `step` waits for unless that lane stalls. Then `step` goes on, so that the other lanes
// get this image and later ones. The stalled lane applies its updates in order when it resumes.
StepHold ReplicaRoles::hold_unless_stalled(Step& step, size_t lane) {
  if (!p_.stalls) return step.hold();
  const auto outer = std::make_shared<StepHold>(step.hold());
  io::Task go_on = p_.stalls->or_when_stalled(lane, [outer] { outer->release(); });
  return replicas_.begin_step([this, outer, go_on = std::move(go_on)](Step& update) mutable {
    if (*outer && !(*outer)->is_over())
      std::ranges::move(update.orders(), std::back_inserter((*outer)->orders()));
    else
      start_following(update);
    go_on();
  });
}

// On the partition's lane.
void ReplicaRoles::take_role(StepHold hold, PartitionLane& lane, const std::shared_ptr<Partition>& partition,
                             Role role, Offset high_watermark) {
  const TopicPartition id = partition->identity().id;
  Taken taken;
  if (lane.find(id) == partition) {  // otherwise its directory has failed meanwhile
    AssignmentContinuity& continuity = partition->role().compaction().continuity();
    PartitionDefence& defence = partition->role().defence();
    Log& log = partition->log();
    const bool may_have_been_removed =
        continuity.observe({role.term.epoch, role.term.partition_epoch, lists(role.term.adding, p_.self),
                            role.member, role.clean_member});
    if (may_have_been_removed && log.log_end() > log.local_start())
      log.damage().lower_status(LogStatus::kUnverified);
    const bool continues =
        role.leader == p_.self && partition->continuation().is_needed(role.term.epoch, role.term.recovering);
    if (continues) {
      role.leader = kNoBroker;
      role.fetches = false;
    }
    taken.leads = role.leader == p_.self;
    defence.observe(role.standing, role.in_sync, taken.leads);
    if (role.in_sync && !continues) log.damage().set_complete();
    defence.set_given_up(std::move(role.given_up));
    if (taken.leads) {
      partition->lead(role.term, high_watermark);
      report_undeletions(*partition, role.undeletions);
    } else {
      taken.new_epoch = partition->follow(role.term.epoch, role.leader, high_watermark);
    }
    if (continues)
      partition->continuation().start(role.term.recovering,
                                      [this, id] { p_.lane.post([this, id] { update_now(id); }); });
    // Also within a leader epoch: the leader may have had no address when the epoch began.
    if (!taken.leads && (taken.new_epoch || !is_planted(PlantedBug::kForgetsFencedLeader)))
      taken.fetch_from = partition->follower().position();
    // The fetcher then asks for durable_position() first.
    if (taken.fetch_from && (continuity.has_unchecked_tail() || partition->follower().has_unflushed_copy()))
      taken.fetch_from->durable = false;
    if (role.awaits_election) taken.log_end = report_log_end(*partition, role);
  }
  p_.lane.run([this, hold = std::move(hold), id, role = std::move(role), taken = std::move(taken)]() mutable {
    on_taken(*hold, id, role, taken);
    hold.release();
  });
}

// On the partition's lane. None if the election needs no report, or if the report follows after a flush.
std::optional<LogEndReporter::Report> ReplicaRoles::report_log_end(Partition& partition, const Role& role) {
  const Log& log = partition.log();
  const LogStatus status = log.damage().status();
  if (status != LogStatus::kReplacement) {
    // An only replica is elected without a report. It tells where groups must continue if it may have lost records.
    if (role.term.replicas.size() == 1 && (status == LogStatus::kComplete || owes_sync(partition)))
      return std::nullopt;
    if (owes_sync(partition)) return report_after_flush(partition.identity().id, partition), std::nullopt;
  }
  const Offset committed = std::max(partition.high_watermark(), log.damage().lost_high_watermark());
  LogEndReporter::Report report =
      LogEndReporter::describe(role.term.epoch, log.log_end(), committed, log.leader_epochs());
  report.log_start = log.log_start().value;
  report.uncommitted = partition.role().defence().uncommitted_before(
      role.term.epoch, partition.high_watermark(), log.log_end());
  report.unconfirmed = status != LogStatus::kComplete;
  report.missing = status == LogStatus::kReplacement;
  return report;
}

bool ReplicaRoles::stands_in_for_absent_disk(const TopicPartition& id) const {
  const auto report = log_ends_.all().find(id);
  return report != log_ends_.all().end() && report->second.missing && replicas_.table().hosted(id) &&
         replicas_.depends_on_absent_disk(id);
}

void ReplicaRoles::on_claim_withdrawn() {
  for (const TopicPartition& id : replicas_.table().in_state(LogState::kHosted)) {
    PartitionLane& lane = replicas_.lane_of(id);
    lane.lane().run([&lane, id] {
      if (const auto partition = lane.find(id))
        partition->when_back([partition] { partition->log().damage().lower_status(LogStatus::kUnverified); });
    });
    update_now(id);
  }
}

void ReplicaRoles::on_taken(Step& step, const TopicPartition& id, const Role& role, const Taken& taken) {
  const HostedLog* hosted = replicas_.table().hosted(id);
  if (taken.log_end && hosted)
    log_ends_.set(id, *taken.log_end);
  else
    log_ends_.forget(id);
  // The fetcher goes on where the leader epoch is the same.
  if (taken.leads || !role.fetches || (taken.new_epoch && !role.at))
    unfollow(id);
  else if (hosted && taken.fetch_from && role.at)
    step.orders().push_back(
        {role.leader, *role.at, {id, hosted->topic, role.term.epoch, *taken.fetch_from, role.in_sync}});
  if (step.is_over()) start_following(step);
}

// A replica with flush.messages=1 stays eligible after a power loss, so it must not win an election with records that it could
// still lose. No step waits for the flush. On the partition's lane; a flush that fails on a full disk may still have synced the records.
void ReplicaRoles::report_after_flush(const TopicPartition& id, Partition& partition) {
  partition.sync([this, id](const Status& flushed) {
    p_.lane.post([this, id, delay_ms = flushed ? 0 : kRetryAfterShortageMs] {
      if (!replicas_.is_closing()) late_reports_.add([this, id] { update_now(id); }, delay_ms);
    });
  });
}

void ReplicaRoles::update_now(const TopicPartition& id) {
  if (replicas_.is_closing() || !replicas_.table().hosted(id) || !replicas_.assigned(id)) return;
  const StepHold step = replicas_.begin_step([this](Step& ended) {
    start_following(ended);
    if (p_.on_late_report && log_ends_.has_unsent()) p_.on_late_report();
  });
  update(*step, id, false);
}

void ReplicaRoles::on_conflict(const TopicPartition& id, LeaderEpoch epoch, BrokerId replica) {
  const PartitionRegistration* partition = replicas_.assigned(id);
  if (!partition || partition->leader_epoch != epoch || !replicas_.table().hosted(id)) return;
  conflicts_.insert_or_assign(id, Conflict{epoch, replica});
  if (partition->leader == p_.self) update_now(id);
  if (p_.on_late_report) p_.on_late_report();
}

bool ReplicaRoles::add_to(protocol::BrokerHeartbeatRequest& heartbeat) {
  for (const auto& [id, conflict] : conflicts_) {
    if (heartbeat.conflicts.size() == LogEndReporter::kMaxPerHeartbeat) break;
    heartbeat.conflicts.push_back(
        {id.topic_id, id.partition.value, conflict.epoch.value, conflict.replica.value});
  }
  heartbeat.log_ends = log_ends_.take();
  return log_ends_.has_unsent();
}

void ReplicaRoles::forget(const TopicPartition& id) {
  log_ends_.forget(id);
  conflicts_.erase(id);
  defended_.erase(id);
  unfollow(id);
}

void ReplicaRoles::start_following(Step& step) {
  if (!p_.following.fetchers || replicas_.is_closing()) return;
  for (Step::Order& order : std::exchange(step.orders(), {}))
    if (replicas_.table().hosted(order.follow.id))
      p_.following.fetchers->follow(order.leader, order.at, std::move(order.follow));
}

void ReplicaRoles::unfollow(const TopicPartition& id) {
  if (p_.following.fetchers) p_.following.fetchers->unfollow(id);
}

}  // namespace moldau
