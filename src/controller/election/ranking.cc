#include "controller/election/ranking.h"

#include <algorithm>
#include <tuple>

#include "base/planted_bug.h"

namespace moldau {
namespace {

using Replicas = std::vector<const ReplicaReport*>;

template <class Test>
Replicas reported_where(const ElectionReports& reports, const Test& test) {
  Replicas found;
  for (const ReplicaReport& r : reports.replicas)
    if (r.log && test(r)) found.push_back(&r);
  return found;
}

bool has_worse_log(const ReplicaReport& a, const ReplicaReport& b) {
  return a.support != b.support ? a.support < b.support : a.log->is_behind(*b.log);
}

// The first of the best replicas that can lead now; null if none can.
const ReplicaReport* best_of(Replicas replicas) {
  std::erase_if(replicas, [](const ReplicaReport* r) { return !r->can_lead(); });
  const auto among_equal_logs = [](const ReplicaReport* r) {
    return std::tuple(r->kept_log, r->clean, r->member, !r->avoided, r->in_isr);
  };
  const auto best = std::ranges::max_element(replicas, [&](const ReplicaReport* a, const ReplicaReport* b) {
    if (has_worse_log(*a, *b) || has_worse_log(*b, *a)) return has_worse_log(*a, *b);
    return among_equal_logs(a) < among_equal_logs(b);
  });
  return best == replicas.end() ? nullptr : *best;
}

// At most `slack` clean members lack a committed record, and the last leader lacks none. So a log is complete if it is
// not behind slack + 1 clean members, or not behind the last leader.
bool is_complete(const ReportedLog& log, const ElectionReports& reports, bool without_unverified) {
  const Replicas reached = reported_where(reports, [&](const ReplicaReport& r) {
    return r.clean && !log.is_behind(*r.log) && (!without_unverified || r.has_status(LogStatus::kComplete));
  });
  const bool needs_one_less = reports.slack > 0 && is_planted(PlantedBug::kElectsWithSlackReports);
  return std::ssize(reached) + needs_one_less > reports.slack ||
         std::ranges::any_of(reached, &ReplicaReport::last_leader);
}

// An unverified log may be an old copy of its disk. One member more than is_complete() needs makes up for that.
bool is_verified(const ReportedLog& log, const ElectionReports& reports) {
  return is_complete(log, reports, true) || reports.count([&](const ReplicaReport& r) {
    return r.member && r.log && r.kept_log && !log.is_behind(*r.log);
  }) >= reports.slack + 2;
}

// Whether a clean election may take `r` in place of the complete replica.
bool continues_complete_log(const ReplicaReport& r, const ReportedLog& complete, int slack) {
  if (r.refuted || (r.adding && slack > 0)) return false;
  const Offset needed = complete.end - complete.uncommitted;
  // `r` has committed records that the complete replica lacks, so that one's claim is wrong.
  if (!complete.keeps(*r.log)) return r.log->keeps(complete) && r.log->contains(complete, needed);
  // Otherwise `r` adds only an uncommitted tail. That is no reason to bring back records that were deleted or given up.
  return r.log->continues(complete, needed) && r.log->start >= complete.start && !r.adding && !r.may_truncate;
}

// The last epoch alone is not enough: a leader commits older records without writing one of its own, so a deposed leader
// may have a later epoch and lack them. The longest member shows which of two diverging logs was committed.
Replicas containing_longest_member(const ElectionReports& reports) {
  Replicas longest = reported_where(reports, [](const ReplicaReport& r) { return r.member && !r.refuted; });
  Offset end(0);
  for (const ReplicaReport* member : longest) end = std::max(end, member->log->end);
  std::erase_if(longest, [&](const ReplicaReport* member) { return member->log->end < end; });
  const Replicas containing = reported_where(reports, [&](const ReplicaReport& r) {
    return std::ranges::any_of(longest, [&](const ReplicaReport* member) {
      return r.log->contains(*member->log, end - member->log->uncommitted);
    });
  });
  // After compaction, the epochs may show only that a log contains one of those.
  return reported_where(reports, [&](const ReplicaReport& r) {
    return std::ranges::any_of(containing, [&](const ReplicaReport* other) {
      return r.log->contains(*other->log, other->log->end);
    });
  });
}

}  // namespace

LogRanking rank_logs(const ElectionReports& reports) {
  LogRanking ranking;
  ranking.complete = best_of(reported_where(
      reports, [&](const ReplicaReport& r) { return r.clean && is_complete(*r.log, reports, false); }));
  const ReplicaReport* complete = ranking.complete;
  ranking.verified = complete && is_verified(*complete->log, reports);
  Replicas candidates =
      !complete ? containing_longest_member(reports) : reported_where(reports, [&](const ReplicaReport& r) {
        return &r == complete || continues_complete_log(r, *complete->log, reports.slack);
      });
  const Replicas all = reported_where(reports, [](const ReplicaReport&) { return true; });
  if (candidates.empty()) candidates = all;
  const ReplicaReport* best = best_of(candidates);
  for (const ReplicaReport* r : candidates)
    if (!r->can_lead() && (!best || has_worse_log(*best, *r))) ranking.better.push_back(r);
  // If no candidate can lead, an election with consent takes the best of the others.
  ranking.best = best ? best : best_of(all);
  return ranking;
}

}  // namespace moldau
