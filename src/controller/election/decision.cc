#include "controller/election/decision.h"

#include <algorithm>

#include "controller/election/ranking.h"

namespace moldau {
namespace {

using Limit = ElectionRule::Limit;
using Replica = ReplicaReport;
using Reports = ElectionReports;

// Each function up to the tables tells whether a row waits for the replica `r`.

bool may_be_better(const Reports&, const LogRanking& ranking, const Replica& r) {
  return !r.log || std::ranges::count(ranking.better, &r) > 0;
}

bool is_starting(const Reports&, const LogRanking&, const Replica& r) {
  return !r.log && r.starting;
}

bool is_report_due(const Reports&, const LogRanking&, const Replica& r) {
  return r.is_report_due();
}

// Once the reports have refuted the deposed leader, the conflict is explained, and its silent accuser is not needed.
bool contradicts_complete_log(const Reports& reports, const LogRanking& ranking, const Replica& r) {
  if (!ranking.complete) return false;
  if (r.log) return may_be_better(reports, ranking, r) && r.support > ranking.best->support;
  return r.clean && r.in_conflict &&
         reports.any([](const Replica& other) { return other.last_leader && other.clean; });
}

bool may_verify(const Reports& reports, const LogRanking& ranking, const Replica& r) {
  return ranking.complete && !ranking.verified && may_be_better(reports, ranking, r);
}

// One bad disk can make a broker's claim wrong, so the claim must not beat a longer log that is about to arrive.
bool may_beat_claim(const Reports& reports, const LogRanking& ranking, const Replica& r) {
  // A registration takes a broker out of the ISR, unless it is the last one there. The others have run all the time and
  // claim nothing: this is the ordinary failover of a quorum topic.
  const bool rests_on_running_isr =
      reports.count([](const Replica& m) { return m.in_isr; }) > 1 &&
      reports.count([](const Replica& m) { return m.in_isr && m.log; }) > reports.slack &&
      !reports.any([](const Replica& m) { return m.in_conflict; });
  // A starting broker reports its log, fetches, and so raises a conflict, before it is unfenced.
  const bool is_near = r.is_report_due() || (r.starting && (r.log || r.in_conflict));
  return ranking.complete && !rests_on_running_isr && is_near && may_be_better(reports, ranking, r);
}

bool may_allow_clean_election(const Reports& reports, const LogRanking& ranking, const Replica& r) {
  return !ranking.complete && r.clean && !(r.log && r.can_lead()) &&
         reports.count([](const Replica& m) { return m.clean; }) > reports.slack;
}

bool ends_below_high_watermark(const Reports& reports, const Replica& r) {
  return r.log &&
         reports.any([&](const Replica& other) { return other.log && other.log->committed > r.log->end; });
}

// Only the operator knows whether a disk is gone, or just not mounted.
bool may_have_only_copy_on_missing_disk(const Reports& reports, const LogRanking& ranking, const Replica& r) {
  // A log in a directory with another id was moved there, unless it is empty or committed records are missing everywhere.
  const bool misses_records = ranking.best && ends_below_high_watermark(reports, *ranking.best);
  const auto lacks_log = [&](const Replica& m) {
    return !m.kept_log && (!m.log || m.has_status(LogStatus::kReplacement) || m.log->end == Offset(0) ||
                           (misses_records && !m.lost_in_place));
  };
  if (ranking.complete || !lacks_log(r)) return false;
  // If only a reassignment's new replicas have a log, wait: their copies are unfinished.
  if (reports.any([](const Replica& m) { return m.adding; }) &&
      !reports.any([&](const Replica& m) { return !lacks_log(m) && (m.member || !m.adding); }))
    return true;
  // A committed record is on at least min ISR disks.
  const auto lacks_disk = [&](const Replica& m) { return lacks_log(m) && !m.lost_in_place; };
  return lacks_disk(r) && reports.count(lacks_disk) >= reports.min_isr &&
         reports.any([&](const Replica& m) { return m.member && lacks_disk(m); });
}

// A committed record had min ISR copies. If one may be missing, and fewer present replicas can have lost it, an absent replica
// has it. Otherwise the absent replica may have left the ISR long ago.
bool is_record_with_absent_replica(const Reports& reports, const Replica& best) {
  const int64_t members_with_known_end = reports.count(
      [](const Replica& m) { return m.member && m.log && (m.kept_log || m.has_status(LogStatus::kShort)); });
  const int64_t may_have_lost_records = reports.count(
      [](const Replica& m) { return m.log && !(m.kept_log && m.has_status(LogStatus::kComplete)); });
  return (ends_below_high_watermark(reports, best) || members_with_known_end <= reports.slack) &&
         may_have_lost_records < reports.min_isr;
}

bool may_have_only_copy(const Reports& reports, const LogRanking& ranking, const Replica& r) {
  return !ranking.complete && may_be_better(reports, ranking, r) &&
         (r.member || r.log || !ranking.best || is_record_with_absent_replica(reports, *ranking.best));
}

// Loading the logs can take minutes after a crash.
bool is_loading_logs(const Reports&, const LogRanking& ranking, const Replica& r) {
  return !ranking.complete && !r.log && (r.starting || r.can_lead());
}

bool has_not_reported(const Reports&, const LogRanking& ranking, const Replica& r) {
  return !ranking.complete && !r.log;
}

constexpr ElectionRule kWithoutConsent[] = {
    {ElectionWait::kConflict, Limit::kNone, "A replica is complete, but another one contradicts it.",
     "a clean member that has deposed the last leader, or a reported log that more replicas agree with",
     contradicts_complete_log},
    {ElectionWait::kVerification, Limit::kRecovery, "A replica is complete, but not verified.",
     "all replicas", may_verify},
    {ElectionWait::kRunningBroker, Limit::kSession,
     "A replica is complete, and slack + 1 running replicas of the ISR do not vouch for it.",
     "active brokers, and starting brokers with a conflict or a better log", may_beat_claim},
    {ElectionWait::kCleanMember, Limit::kNone,
     "No replica is complete, but more than slack members are clean.", "the clean members",
     may_allow_clean_election},
    {ElectionWait::kMissingDisk, Limit::kNone,
     "No replica is complete, and every full copy may be on a missing disk.", "those disks",
     may_have_only_copy_on_missing_disk},
    {ElectionWait::kOnlyCopy, Limit::kNone,
     "No replica is complete, and an absent replica may have the only copy of a record.", "that replica",
     may_have_only_copy},
    {ElectionWait::kStartingBroker, Limit::kTenRecoveries,
     "No replica is complete, and a broker is loading its logs.", "that broker", is_loading_logs},
    {ElectionWait::kAnyReplica, Limit::kRecovery, "No replica is complete.", "all replicas",
     has_not_reported},
};

constexpr std::string_view kSetting = "`unclean.leader.election.enable` is set.";
constexpr ElectionRule kWithSetting[] = {
    {ElectionWait::kAnyReplica, Limit::kSession, kSetting, "all replicas", may_be_better},
    {ElectionWait::kStartingBroker, Limit::kRecovery, kSetting, "brokers that are loading their logs",
     is_starting},
    // A broker that has become active just before the other limits still needs a heartbeat for its report.
    {ElectionWait::kRunningBroker, Limit::kSessionAfterBoth, kSetting, "active brokers", is_report_due},
};

constexpr ElectionRule kOnRequest[] = {
    {ElectionWait::kRunningBroker, Limit::kSession, "An operator requests an unclean election.",
     "active brokers", is_report_due},
};

bool has_passed(Limit limit, Duration waited, const Reports& reports) {
  switch (limit) {
    case Limit::kNone: return false;
    case Limit::kSession: return waited >= reports.session_timeout;
    case Limit::kRecovery: return waited >= reports.recovery_timeout;
    case Limit::kTenRecoveries: return waited / 10 >= reports.recovery_timeout;
    case Limit::kSessionAfterBoth:
      return waited - reports.session_timeout >= std::max(reports.session_timeout, reports.recovery_timeout);
  }
  return false;
}

// The limits count from the report that made an election possible: the complete replica's, or else the last member's. With
// consent, any report does.
Duration time_waited(const Reports& reports, const LogRanking& ranking, ElectionConsent consent,
                     Instant now) {
  Instant since = reports.first_report.value_or(now);
  if (consent != ElectionConsent::kNone) return now - since;
  for (const Replica& r : reports.replicas)
    if (r.log && (ranking.complete ? &r == ranking.complete : r.member)) since = std::max(since, r.since);
  return now - since;
}

ElectionDecision first_wait(const Reports& reports, const LogRanking& ranking, ElectionConsent consent,
                            Instant now) {
  const Duration waited = time_waited(reports, ranking, consent, now);
  for (const ElectionRule& rule : election_rules(consent)) {
    if (has_passed(rule.limit, waited, reports)) continue;
    ElectionDecision decision{.wait = rule.wait};
    for (const Replica& r : reports.replicas)
      if (rule.awaits(reports, ranking, r)) decision.awaited.push_back(&r);
    if (!decision.awaited.empty()) return decision;
  }
  return {};
}

// No compared replica can lead. With consent, the first other replica that has a log leads, as in Kafka. Only a request starts
// the partition again without any log, because the disks may just not be mounted.
ElectionDecision last_resort(const Reports& reports, ElectionConsent consent, ElectionDecision waiting) {
  for (const Replica& r : reports.not_compared)
    if (r.active && r.kept_log)
      return consent == ElectionConsent::kNone ? waiting : ElectionDecision{r.id, true};
  for (const auto* list : {&reports.replicas, &reports.not_compared})
    for (const Replica& r : *list) {
      if (!r.active || !r.has_status(LogStatus::kReplacement)) continue;
      if (consent == ElectionConsent::kRequested) return {r.id, true};
      if (waiting.awaited.empty()) return {.wait = ElectionWait::kMissingDisk, .awaited = {&r}};
    }
  return waiting;
}

}  // namespace

std::span<const ElectionRule> election_rules(ElectionConsent consent) {
  if (consent == ElectionConsent::kRequested) return kOnRequest;
  if (consent == ElectionConsent::kConfigured) return kWithSetting;
  return kWithoutConsent;
}

ElectionDecision decide(const ElectionReports& reports, ElectionConsent consent, Instant now) {
  const LogRanking ranking = rank_logs(reports);
  ElectionDecision decision = first_wait(reports, ranking, ElectionConsent::kNone, now);
  if (!reports.any([](const Replica& r) { return r.can_lead(); }))
    return last_resort(reports, consent, std::move(decision));
  // When no wait remains, the best log leads, also uncleanly: consent only ends waits, and permits the others to truncate.
  if (!ranking.best) return decision;
  decision.best = ranking.best->id;
  decision.unclean = !ranking.complete;
  if (decision.wait == ElectionWait::kNone ||
      first_wait(reports, ranking, consent, now).wait != ElectionWait::kNone)
    return decision;
  // If the setting only ends the wait for a second opinion, the election stays clean. A replica that returns with more
  // committed records then defends them.
  return {decision.best, decision.unclean || decision.wait == ElectionWait::kConflict ||
                             consent == ElectionConsent::kRequested};
}

}  // namespace moldau
