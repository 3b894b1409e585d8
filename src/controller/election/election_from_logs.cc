#include "controller/election/election_from_logs.h"

#include <algorithm>

#include "base/simulation_hooks.h"
#include "controller/configs/topic_configs.h"
#include "controller/election/clean_election.h"
#include "controller/election/log_end_election.h"
#include "metadata/safety_version.h"

namespace moldau {
namespace {

using Consent = UncleanRecovery::Consent;

template <class Test>
ReplicaList replicas_where(const PartitionRegistration& partition, const Test& test) {
  return partition.replicas.where([&](int32_t id) { return id >= 0 && test(BrokerId(id)); });
}

class ElectionFromLogs {
 public:
  ElectionFromLogs(const ControllerView& view, PartitionChanges& changes, const TopicImage& topic,
                   PartitionId index, Consent consent, Instant now)
      : view_(view),
        changes_(changes),
        topic_(topic),
        which_{topic.id, index},
        consent_(consent),
        now_(now) {}

  bool run() {
    const bool settles = elects_from_logs(view_.image, partition());
    if (settles) evict_unproven();
    const std::optional<Elected> winner = settles ? winner_by_all_logs() : winner_with_other_releases();
    const ReplicaList dissenting = winner && settles ? dissenters(winner->leader) : ReplicaList();
    if (winner && settles && !winner->unclean) evict_differing(winner->leader, dissenting);
    // Also without a winner: the selectors may find a leader now, if the partition has stopped comparing logs, or a broker has
    // stopped leaving.
    PartitionTarget target = new_target();
    target.election = consent_ == Consent::kNone ? Election::kOnline : Election::kUnclean;
    target.winner = winner;
    if (winner) add_directory(winner->leader, target);
    if (winner && settles) add_conflicts(*winner, dissenting, target);
    changes_.apply(topic_, target);
    return partition().has_leader();
  }

 private:
  const PartitionRegistration& partition() const { return *changes_.find(topic_, which_.partition); }
  PartitionTarget new_target() const { return changes_.target(topic_, which_.partition, partition()); }
  const ReportedLog* log_of(BrokerId id) const {
    const auto* report = view_.log_ends ? view_.log_ends->find(view_.image, which_, id) : nullptr;
    return report ? &report->log : nullptr;
  }

  // As after an unclean stop of its broker.
  void evict(BrokerId id) {
    if (!partition().is_clean_member(id)) return;
    PartitionTarget target = new_target();
    target.isr = partition().isr.without(id);
    target.unclean_shutdown = id;
    changes_.apply(topic_, target);
  }

  // A log in a directory with another id can win no clean election. It must not block the others once all have reported,
  // unless a high watermark shows that the former directory has more.
  void evict_unproven() {
    const std::vector<ComparedReplica> replicas = compare_replicas(view_, which_, partition());
    Offset end(0);
    for (const ComparedReplica& replica : replicas)
      if (replica.report) end = std::max(end, replica.log().end);
    const bool has_all =
        std::ranges::all_of(replicas, [&](const auto& r) { return r.report && r.log().committed <= end; });
    for (const ComparedReplica& replica : replicas)
      if (replica.refuted || (has_all && !replica.kept_log)) evict(replica.id);
  }

  // A member that is not in line with the winner must not be elected later.
  void evict_differing(BrokerId winner, const ReplicaList& dissenting) {
    const ReportedLog& best = *log_of(winner);
    for (const int32_t number : partition().replicas.to_vector()) {
      const BrokerId id(number);
      const ReportedLog* log = id == winner ? nullptr : log_of(id);
      const bool lacks_records = log && (partition().slack > 0 ? log->contradicts(best) : !log->keeps(best));
      if (lacks_records || dissenting.contains(id)) evict(id);
    }
  }

  std::optional<Elected> winner_by_all_logs() const {
    const PartitionTarget target = new_target();
    const CleanElection election(view_, which_, partition(), target.avoided());
    if (!election.candidate()) return unclean_winner(true);
    const Elected clean{election.candidate()->id, false};
    const auto awaited = election.awaited(now_);
    if (awaited.empty()) return clean;
    // The configuration may end the wait for absent replicas. That is no reason to take their records when they return.
    const std::optional<Elected> unclean = unclean_winner(true);
    const bool only_ends_wait = consent_ == Consent::kConfigured && unclean &&
                                unclean->leader == clean.leader && partition().in_conflict.empty() &&
                                std::ranges::none_of(awaited, [](const auto* r) { return r->report; });
    return only_ends_wait ? clean : unclean;
  }

  // The selectors elect the replicas that are known to be complete, unless the partition has slack.
  std::optional<Elected> winner_with_other_releases() const {
    const bool compares = compares_logs(view_.image, partition());
    if (!partition().awaits_log_ends()) return unclean_winner(compares);
    const LogEndElection election(view_, which_, partition());
    if (compares) return election.clean_winner() ? election.clean_winner() : unclean_winner(true);
    const auto first = view_.log_ends ? view_.log_ends->first_report(which_) : std::nullopt;
    const bool waited =
        election.expects_no_more_reports() || (first && now_ - *first >= view_.options.session_timeout);
    const bool forced = consent_ == Consent::kRequested || (consent_ == Consent::kConfigured && waited);
    const std::optional<Elected> winner = forced ? election.forced_winner() : election.winner();
    return winner ? winner : unclean_winner(false);
  }

  // Only a request starts a partition again without any log: its disks may just not be mounted.
  std::optional<Elected> unclean_winner(bool compares) const {
    const UncleanRecovery recovery(view_, which_, partition());
    const ComparedReplica* winner = compares ? recovery.winner(consent_, now_) : nullptr;
    const auto may_win = [&](const ComparedReplica& r) { return r.electable && (compares || r.kept_log); };
    if (!winner && consent_ == Consent::kRequested && std::ranges::none_of(recovery.replicas(), may_win))
      winner = recovery.without_log();
    return winner ? std::optional(Elected{winner->id, true}) : std::nullopt;
  }

  // The reports do not show every divergence. So a follower that has accused the winner itself stays in conflict.
  ReplicaList dissenters(BrokerId winner) const {
    const PartitionRegistration& p = partition();
    return replicas_where(p, [&](BrokerId id) {
      const ReportedLog* log = log_of(id);
      if (id == winner) return false;
      if (p.in_conflict.contains(id) && (!log || winner == p.last_leader)) return true;
      return log && !log_of(winner)->keeps(*log);
    });
  }

  void add_directory(BrokerId winner, PartitionTarget& target) const {
    if (!view_.image.broker(winner)->has_online_dir(partition().directory_of(winner)))
      target.directory = {winner, default_directory(view_.image, winner)};
  }

  void add_conflicts(const Elected& winner, const ReplicaList& dissenting, PartitionTarget& target) const {
    const PartitionRegistration& p = target.partition;
    const bool consents = consent_ != Consent::kNone;
    if (!dissenting.empty()) reached<"an election leaves a replica in conflict">();
    target.in_conflict = consents ? ReplicaList() : dissenting;
    target.may_truncate = replicas_where(p, [&](BrokerId id) {
      return id != winner.leader &&
             (p.may_truncate.contains(id) || (consents && (winner.unclean || dissenting.contains(id))));
    });
  }

  const ControllerView& view_;
  PartitionChanges& changes_;
  const TopicImage& topic_;
  TopicPartition which_;
  Consent consent_;
  Instant now_;
};

}  // namespace

bool elect_from_logs(const ControllerView& view, PartitionChanges& changes, const TopicImage& topic,
                     PartitionId index, bool requested, Instant now) {
  Consent consent = requested ? Consent::kRequested : Consent::kNone;
  if (!requested && unclean_election_enabled(view.image, topic.name, view.options))
    consent = Consent::kConfigured;
  return ElectionFromLogs(view, changes, topic, index, consent, now).run();
}

void depose_on_conflict(const ControllerView& view, PartitionChanges& changes, const TopicImage& topic,
                        PartitionId index) {
  const PartitionRegistration& p = *changes.find(topic, index);
  const ReplicaList reported = view.log_ends ? view.log_ends->conflicts({topic.id, index}) : ReplicaList();
  if (reported.empty() || !settles_conflicts(view.image, p)) return;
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
