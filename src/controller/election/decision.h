// The one decision of an election from reports: which replica leads, or which replicas the election waits for
// (docs/internals/elections.md). The election, the controller's status and the preview all call decide(). Pure.
//
// Invariants
//   clean is complete  the winner of a clean election continues the log of a replica that is known to be complete
//   limited waits      a wait without a limit is for a replica or disk that may have committed records which the best log lacks
#pragma once
#include <span>
#include <string_view>
#include <vector>

#include "controller/election/election_reports.h"

namespace moldau {

// Who has accepted that the election may lose records.
enum class ElectionConsent : uint8_t {
  kNone,
  kConfigured,  // unclean.leader.election.enable
  kRequested,   // ElectLeaders
};

enum class ElectionWait : uint8_t {
  kNone,
  kConflict,
  kVerification,
  kRunningBroker,
  kCleanMember,
  kMissingDisk,
  kOnlyCopy,
  kStartingBroker,
  kAnyReplica,
};

struct ElectionDecision {
  BrokerId best = kNoBroker;  // it would lead if the wait ended now
  bool unclean = false;       // it may lack committed records
  ElectionWait wait = ElectionWait::kNone;
  std::vector<const ReplicaReport*> awaited = {};  // they lead into the reports

  bool elects() const { return best != kNoBroker && wait == ElectionWait::kNone; }
};

// Heartbeats repeat the reports, so the caller needs no timer for the end of a wait.
ElectionDecision decide(const ElectionReports& reports, ElectionConsent consent, Instant now);

// ---- The tables that decide() follows. The manual prints them.

struct LogRanking;

struct ElectionRule {
  enum class Limit : uint8_t { kNone, kSession, kRecovery, kTenRecoveries, kSessionAfterBoth };

  ElectionWait wait;
  Limit limit;
  std::string_view when, waits_for;
  bool (*awaits)(const ElectionReports&, const LogRanking&, const ReplicaReport&);
};

// A table waits by its first row that names a replica, and whose limit has not passed. The election waits while both the table
// of kNone and the table of its consent do.
std::span<const ElectionRule> election_rules(ElectionConsent consent);

}  // namespace moldau
