#include "controller/election/election_from_logs.h"

#include "base/simulation_hooks.h"
#include "controller/configs/topic_configs.h"
#include "controller/election/decision.h"
#include "controller/state/log_end_reports.h"
#include "metadata/peers.h"

namespace moldau {
namespace {

template <class Test>
ReplicaList replicas_where(const PartitionRegistration& partition, const Test& test) {
  return partition.replicas.where([&](int32_t id) { return id >= 0 && test(BrokerId(id)); });
}

// Takes the replicas out of the ISR and the ELR, as after an unclean stop of their brokers. True if one was there.
template <class Test>
bool evict(PartitionChanges& changes, const TopicImage& topic, PartitionId index,
           const ElectionReports& reports, const Test& test) {
  bool evicted = false;
  for (const ReplicaReport& replica : reports.replicas) {
    const PartitionRegistration& p = *changes.find(topic, index);
    if (!p.is_clean_member(replica.id) || !test(replica)) continue;
    PartitionTarget target = changes.target(topic, index, p);
    target.isr = p.isr.without(replica.id);
    target.unclean_shutdown = replica.id;
    changes.apply(topic, target);
    evicted = true;
  }
  return evicted;
}

// The replicas with committed records that the winner lacks. The reports do not show every divergence, so a follower
// that has contradicted the winner itself stays in conflict.
ReplicaList in_conflict_with(BrokerId winner, const PartitionRegistration& p,
                             const ElectionReports& reports) {
  return replicas_where(p, [&](BrokerId id) {
    const ReportedLog* log = reports.log_of(id);
    if (id == winner) return false;
    if (p.in_conflict.contains(id) && (!log || winner == p.last_leader)) return true;
    return log && !reports.log_of(winner)->keeps(*log);
  });
}

bool falls_short_of_winner(const ReplicaReport& r, const ElectionDecision& decision,
                           const ReplicaList& in_conflict, const ElectionReports& reports) {
  if (decision.unclean || r.id == decision.best) return false;
  const ReportedLog& best = *reports.log_of(decision.best);
  return in_conflict.contains(r.id) ||
         (r.log && (reports.slack > 0 ? r.log->contradicts(best) : !r.log->keeps(best)));
}

// Without consent, the replicas in conflict keep their records. With consent, they may truncate them.
void add_conflicts(const ReplicaList& in_conflict, bool consents, PartitionTarget& target) {
  const PartitionRegistration& p = target.partition;
  const Elected winner = *target.winner;
  if (!in_conflict.empty()) reached<"an election leaves a replica in conflict">();
  target.in_conflict = consents ? ReplicaList() : in_conflict;
  target.may_truncate = replicas_where(p, [&](BrokerId id) {
    return id != winner.leader &&
           (p.may_truncate.contains(id) || (consents && (winner.unclean || in_conflict.contains(id))));
  });
}

ElectionConsent consent_of(const ControllerView& view, const TopicImage& topic, bool requested) {
  if (requested) return ElectionConsent::kRequested;
  return unclean_election_enabled(view.image, topic.name, view.options) ? ElectionConsent::kConfigured
                                                                        : ElectionConsent::kNone;
}

}  // namespace

bool elect_from_logs(const ControllerView& view, PartitionChanges& changes, const TopicImage& topic,
                     PartitionId index, bool requested, Instant now) {
  const auto partition = [&]() -> const PartitionRegistration& { return *changes.find(topic, index); };
  ElectionReports reports = collect_reports(view, {topic.id, index}, partition(), now);
  // Reports are not stored. The metadata must show a refuted member even if no leader is elected now.
  if (evict(changes, topic, index, reports, [](const ReplicaReport& r) { return r.refuted; })) {
    if (partition().has_leader()) return true;  // beside Kafka, the selectors may have elected one
    reports = collect_reports(view, {topic.id, index}, partition(), now);
  }
  const ElectionConsent consent = consent_of(view, topic, requested);
  const ElectionDecision decision = decide(reports, consent, now);
  const bool settles = decision.elects() && compares_logs(view.image, partition());
  const ReplicaList in_conflict =
      settles ? in_conflict_with(decision.best, partition(), reports) : ReplicaList();
  // A member that has another directory, or lacks committed records of the winner, must not win a later election.
  if (decision.elects()) {
    evict(changes, topic, index, reports, [&](const ReplicaReport& r) {
      return (r.log && !r.kept_log) || (settles && falls_short_of_winner(r, decision, in_conflict, reports));
    });
  }

  // Also without a winner: the selectors may find a leader now, if the partition has stopped comparing logs, or a broker has
  // stopped leaving.
  PartitionTarget target = changes.target(topic, index, partition());
  target.election = consent == ElectionConsent::kNone ? Election::kOnline : Election::kUnclean;
  if (decision.elects()) {
    if (decision.unclean) reached<"unclean recovery">();
    if (!partition().is_member(decision.best)) reached<"an election takes a replica that is no member">();
    target.winner = Elected{decision.best, decision.unclean};
    if (!view.image.broker(decision.best)->has_online_dir(partition().directory_of(decision.best)))
      target.directory = {decision.best, default_directory(view.image, decision.best)};
  }
  if (settles) add_conflicts(in_conflict, consent != ElectionConsent::kNone, target);
  changes.apply(topic, target);
  return partition().has_leader();
}

void depose_on_conflict(const ControllerView& view, PartitionChanges& changes, const TopicImage& topic,
                        PartitionId index) {
  const PartitionRegistration& p = *changes.find(topic, index);
  const ReplicaList reported = view.log_ends ? view.log_ends->conflicts({topic.id, index}) : ReplicaList();
  if (reported.empty() || !has_moldau_rules(view.image, p)) return;
  reached<"a conflict deposes a leader">();
  PartitionTarget target = changes.target(topic, index, p);
  target.acceptable = [](BrokerId) { return false; };
  target.in_conflict = replicas_where(p, [&](BrokerId id) {
    return p.in_conflict.contains(id) || (reported.contains(id) && !p.may_truncate.contains(id));
  });
  changes.apply(topic, target);
}

void overrule_conflicts(PartitionChanges& changes, const TopicImage& topic, PartitionId index) {
  const PartitionRegistration& p = *changes.find(topic, index);
  PartitionTarget target = changes.target(topic, index, p);
  target.in_conflict.emplace();
  target.may_truncate = replicas_where(
      p, [&](BrokerId id) { return p.in_conflict.contains(id) || p.may_truncate.contains(id); });
  changes.apply(topic, target);
}

}  // namespace moldau
