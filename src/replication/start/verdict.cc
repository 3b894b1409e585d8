#include "replication/start/verdict.h"

#include <algorithm>

namespace moldau {
namespace {

// After an unclean stop, the recovery point may lie above the end: a crash can come between a truncation and its checkpoint.
Offset known_end_of(const ReplicaEvidence& e, Offset committed) {
  const bool is_exact = e.claim == StopClaim::kClean || !e.log_end;
  return std::max({committed, e.witnessed_end, e.listed_end,
                   is_exact ? e.recovery_point.value_or(Offset(0)) : Offset(0)});
}

bool is_proven_whole(const ReplicaEvidence& e) {
  if (e.directory_gone || e.damaged || e.unverified || e.differs_from_witness) return false;
  if (e.claim == StopClaim::kCrash) return true;
  return e.claim == StopClaim::kClean && e.high_watermark &&
         e.recovery_point == e.log_end.value_or(Offset(0));
}

}  // namespace

ReplicaVerdict judge_replica(const ReplicaEvidence& evidence) {
  const ReplicaEvidence& e = evidence;
  ReplicaVerdict verdict;
  verdict.committed = std::max(e.high_watermark.value_or(Offset(0)), e.witnessed_high_watermark);
  verdict.known_end = known_end_of(e, verdict.committed);
  const bool is_short = e.log_end.value_or(Offset(0)) < verdict.known_end;
  verdict.missing = !e.log_end && (is_short || e.directory_gone || e.set_aside);
  if (is_short || verdict.missing || e.partial_copy)
    verdict.completeness = Completeness::kIncomplete;
  else if (is_proven_whole(e))
    verdict.completeness = Completeness::kComplete;
  verdict.refutes_claim = (e.claim == StopClaim::kCrash && (e.damaged || e.differs_from_witness)) ||
                          (e.claim == StopClaim::kSynced && e.damaged);
  return verdict;
}

bool must_report_loss(const ReplicaEvidence& evidence, const ReplicaVerdict& verdict,
                      const ReplicaStanding& standing) {
  if (verdict.completeness == Completeness::kComplete) return false;
  // The metadata keeps the id of an absent directory, so that the controller knows to wait for it. No such replica is elected,
  // but an older controller would count its log end.
  if (evidence.directory_gone && !evidence.partial_copy)
    return !evidence.log_end && standing.has_slack && standing.counted && !standing.settles_conflicts;
  if (!standing.replicated) return verdict.missing && standing.settles_conflicts;
  if (verdict.completeness == Completeness::kUnknown)
    return !evidence.log_end && standing.counted && (standing.has_slack || standing.compares_logs);
  // Where logs are not compared, a last leader that lacks only unflushed records is still the best guess.
  return standing.compares_logs || !evidence.log_end || evidence.partial_copy ||
         evidence.recovery_point > evidence.log_end || evidence.listed_end > evidence.log_end;
}

}  // namespace moldau
