#include "controller/election/clean_election.h"

#include <algorithm>
#include <tuple>

#include "controller/election/log_end_election.h"
#include "controller/partition/partition_change.h"
#include "controller/partition/unfit_replicas.h"

namespace moldau {

CleanElection::CleanElection(const ControllerView& view, const TopicPartition& which,
                             const PartitionRegistration& partition,
                             const std::function<bool(BrokerId)>& avoided)
    : view_(view), partition_(partition), replicas_(compare_replicas(view, which, partition)) {
  const auto keep_best = [&](const ComparedReplica*& best, const ComparedReplica& replica) {
    if (is_passed_over(view, which, partition, replica.id)) return;
    if (replica.report && replica.electable && (!best || is_better(replica, *best, avoided))) best = &replica;
  };
  const std::optional<Elected> by_log_ends =
      partition.slack > 0 ? LogEndElection(view, which, partition).clean_winner() : std::nullopt;
  for (const ComparedReplica& replica : replicas_) {
    const bool stands = partition.slack > 0
                            ? by_log_ends && by_log_ends->leader == replica.id
                            : partition.is_clean_member(replica.id) && !is_isr_suspect(partition);
    if (stands && replica.kept_log) keep_best(complete_, replica);
  }
  candidate_ = complete_;
  for (const ComparedReplica& replica : replicas_)
    if (complete_ && replica.report && is_as_complete(replica)) keep_best(candidate_, replica);
}

bool CleanElection::is_better(const ComparedReplica& a, const ComparedReplica& b,
                              const std::function<bool(BrokerId)>& avoided) const {
  if (a.support != b.support) return a.support > b.support;
  if (a.log().is_behind(b.log())) return false;
  if (b.log().is_behind(a.log())) return true;
  const auto rank = [&](const ComparedReplica& r) {
    return std::tuple(partition_.is_clean_member(r.id), !avoided(r.id), partition_.isr.contains(r.id));
  };
  return rank(a) > rank(b);
}

// Without a conflict, only the tail is at stake. It is not worth records that were deleted or given up.
bool CleanElection::is_as_complete(const ComparedReplica& replica) const {
  const ReportedLog &log = replica.log(), &complete = complete_->log();
  const bool adding = partition_.adding_replicas.contains(replica.id);
  if (replica.refuted || (adding && partition_.slack > 0)) return false;
  const Offset needed = complete.end - complete.uncommitted;
  if (!complete.keeps(log)) return log.keeps(complete) && log.contains(complete, needed);
  return log.continues(complete, needed) && log.start >= complete.start && !adding &&
         !partition_.may_truncate.contains(replica.id);
}

// A registration takes a broker out of the ISR, unless it is the last one there. The others have run all the time.
bool CleanElection::relies_on_claim() const {
  const auto running = std::ranges::count_if(
      replicas_, [&](const ComparedReplica& r) { return r.report && partition_.isr.contains(r.id); });
  return partition_.isr.size() < 2 || running <= partition_.slack;
}

// A replica that lacks even the records that the claimant knows as committed had fallen behind, and confirms nothing.
// Any other that is no member may have fallen behind after the time of an old copy, and would then agree with it.
CleanElection::Confirmation CleanElection::confirmation() const {
  if (!complete_->log().unconfirmed) return Confirmation::kFull;
  Confirmation found = Confirmation::kNone;
  for (const ComparedReplica& r : replicas_) {
    if (&r == complete_ || !r.report || !r.kept_log) continue;
    if (r.member) return Confirmation::kFull;
    if (r.log().keeps(complete_->log())) found = Confirmation::kWeak;
  }
  return found;
}

// With slack, a member may lag, so it confirms nothing. The reports must still suffice if one unconfirmed log is an old copy.
bool CleanElection::lacks_spare_member() const {
  int reports = 0;
  bool has_unconfirmed = false;
  for (const ComparedReplica& r : replicas_) {
    if (!r.member || !r.report || !r.kept_log) continue;
    if (r.id == partition_.last_leader && partition_.is_clean_member(r.id) && !r.log().unconfirmed)
      return false;
    ++reports;
    has_unconfirmed |= r.log().unconfirmed;
  }
  return partition_.slack > 0 && has_unconfirmed && reports < partition_.slack + 2;
}

std::vector<const ComparedReplica*> CleanElection::awaited(Instant now) const {
  std::vector<const ComparedReplica*> awaited;
  if (!candidate_) return awaited;
  const Duration waited = now - complete_->report->since;
  const bool awaits_active =
      waited < view_.options.session_timeout && (relies_on_claim() || !partition_.in_conflict.empty());
  const bool awaits_absent =
      waited < view_.options.unclean_recovery_timeout && confirmation() == Confirmation::kNone;
  const bool awaits_members = waited < view_.options.unclean_recovery_timeout && lacks_spare_member();
  // A longer log does not confirm a claim, even if its broker is stopping.
  const bool doubts_claim = waited < view_.options.unclean_recovery_timeout && complete_->log().unconfirmed;
  const bool is_accused = partition_.is_clean_member(partition_.last_leader);
  for (const ComparedReplica& r : replicas_) {
    const bool accuses =
        is_accused && partition_.in_conflict.contains(r.id) && partition_.is_clean_member(r.id);
    // A broker that starts reports its log, fetches, and so raises a conflict, before it is unfenced.
    const bool is_present = r.broker && view_.sessions.is_valid(r.id, r.broker->epoch, now);
    const bool is_arriving = is_present && partition_.in_conflict.contains(r.id);
    const bool brings_more = (doubts_claim || (awaits_active && is_present && r.broker->fenced)) &&
                             r.report && candidate_->log().is_behind(r.log());
    const bool may_refute = r.member && doubts_claim &&
                            (is_present || waited < view_.options.session_timeout) &&
                            confirmation() != Confirmation::kFull;
    if (r.report ? (r.support > candidate_->support || brings_more) && is_as_complete(r)
                 : accuses || may_refute || awaits_absent || (awaits_members && r.member) ||
                       (awaits_active && (r.electable || is_arriving)))
      awaited.push_back(&r);
  }
  return awaited;
}

}  // namespace moldau
