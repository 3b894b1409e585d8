#include "replication/start/verdict.h"

#include <algorithm>

namespace moldau {
namespace {

// After an unclean stop, the recovery point may lie above the end: a crash can come between a truncation and its checkpoint.
bool has_lost_records(const ReplicaEvidence& e, Offset committed) {
  const bool is_exact = e.claim == StopClaim::kClean || !e.log_end;
  const Offset reached =
      std::max({committed, e.witnessed_end, is_exact ? e.recovery_point.value_or(Offset(0)) : Offset(0)});
  return e.log_end.value_or(Offset(0)) < reached || e.partial_copy || e.stored >= LogStatus::kShort;
}

bool is_proven_whole(const ReplicaEvidence& e) {
  if (e.directory_gone || e.damaged || e.stored != LogStatus::kComplete || e.differs_from_witness)
    return false;
  if (e.claim == StopClaim::kCrash) return true;
  return e.claim == StopClaim::kClean && e.high_watermark &&
         e.recovery_point == e.log_end.value_or(Offset(0));
}

// For a replica that is not proven whole. `has_lost`: records, or its whole log.
bool must_report(const ReplicaEvidence& e, bool has_lost, const ReplicaStanding& standing) {
  // The metadata keeps the id of an absent directory, so that the controller knows to wait for it. No such replica is elected.
  if (e.directory_gone && !e.partial_copy) return false;
  if (!standing.replicated) return has_lost && !e.log_end && standing.has_moldau_rules;
  if (!has_lost) return !e.log_end && standing.counted && standing.compares_logs();
  // Where logs are not compared, a last leader that lacks only unflushed records is still the best guess.
  return standing.compares_logs() || !e.log_end || e.partial_copy || e.recovery_point > e.log_end ||
         e.stored >= LogStatus::kShort;
}

}  // namespace

ReplicaVerdict judge_replica(const ReplicaEvidence& evidence, const ReplicaStanding& standing) {
  const ReplicaEvidence& e = evidence;
  ReplicaVerdict verdict;
  verdict.committed = std::max(e.high_watermark.value_or(Offset(0)), e.witnessed_high_watermark);
  const bool has_lost =
      has_lost_records(e, verdict.committed) || (!e.log_end && (e.directory_gone || e.set_aside));
  const bool is_whole = !has_lost && is_proven_whole(e);
  verdict.missing = has_lost && !e.log_end;
  verdict.must_report = !is_whole && must_report(e, has_lost, standing);
  if (verdict.missing || e.partial_copy || e.may_be_outdated)
    verdict.status = LogStatus::kReplacement;
  else if (verdict.must_report)
    verdict.status = LogStatus::kShort;
  else if (is_whole && !e.claim_refused)
    verdict.status = LogStatus::kComplete;
  verdict.status = std::max(verdict.status, e.stored);
  verdict.refutes_claim = (e.claim == StopClaim::kCrash && (e.damaged || e.differs_from_witness)) ||
                          (e.claim == StopClaim::kSynced && e.damaged);
  return verdict;
}

}  // namespace moldau
