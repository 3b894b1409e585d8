// Planted bugs: known mistakes that one build of their own (MOLDAU_PLANTED_BUGS) can make on demand, to show that the
// simulation would find them. In every other build is_planted() is false for the compiler: nothing of them is left.
#pragma once

namespace moldau {

enum class PlantedBug : int {
  kNone = 0,
  kTruncateToHighWatermark = 1,         // B01
  kDivergenceSkipsEpoch = 2,            // B02
  kJoinBeforeEpochStart = 3,            // B03
  kMaximalIsrForgetsLeavers = 4,        // B04
  kHighWatermarkUnderMinIsr = 5,        // B05
  kAcceptStalePartitionEpoch = 6,       // B06 WORLD=search SEED=1
  kAcceptStaleBrokerEpoch = 7,          // B07 WORLD=scenario
  kEligibleNotCleared = 8,              // B08
  kUncleanStaysEligible = 9,            // B09
  kLeaderContinuesEpoch = 10,           // B10
  kVoteNotSynced = 11,                  // B11
  kNoCheckQuorum = 12,                  // B12 WORLD=scenario
  kNoPreVote = 13,                      // B13
  kSnapshotBeforeSync = 14,             // B14
  kSnapshotOffByOne = 15,               // B15
  kRenameWithoutDirectorySync = 16,     // B16
  kFollowerHighWatermarkTooEarly = 26,  // B26
  kServesBeforeLoaded = 27,             // B27
  kFreshVoterVotesAtOnce = 28,          // B28 WORLD=start
  kLeaderIgnoresHints = 29,             // B29 WORLD=start
  kCommitsPastUnverified = 41,          // B41 WORLD=scenario
  kProposesUnverified = 42,             // B42 WORLD=scenario
  kProposesBelowMark = 43,              // B43 WORLD=scenario
  kIgnoresProposalInFlight = 44,        // B44 WORLD=scenario
  kCommitsByProposalOnly = 45,          // B45 WORLD=scenario
  kElectsWithSlackReports = 46,         // B46 WORLD=scenario
  kAcceptsReportBeforeFence = 47,       // B47 WORLD=search SEED=2
  kCountsUncleanMember = 48,            // B48 WORLD=scenario
  kSlackIgnoresBrokerEpoch = 49,        // B49 WORLD=scenario
  kElectsFromIsrWithSlack = 50,         // B50 WORLD=scenario
  kDropsMemberLeavingIsr = 51,          // B51 WORLD=scenario
  kMarkersBeforeCommit = 61,            // B61 WORLD=scenario
  kLoadSkipsMarkers = 62,               // B62
  kSkipsVerification = 63,              // B63
  kReadsPastStableOffset = 64,          // B64
  kDropsFailedMarker = 65,              // B65
  kAbortKeepsOffsets = 66,              // B66
  kAssignsBeforeRevocation = 71,        // B71
  kRemovedMemberCommits = 72,           // B72
  kFetchMissesChange = 81,              // B81
  kRecoveryTruncatesAtGap = 91,         // B91 WORLD=compaction
  kElectsWithoutLogEnds = 92,           // B92
  kAcceptsBatchAfterRefusal = 93,       // B93
  kCleansPastAbsentReplica = 94,        // B94 WORLD=compaction
  kForgetsFencedLeader = 95,            // B95 WORLD=scenario
  kDropsDirectoryReport = 96,           // B96 WORLD=scenario
  kRepeatsRefusedProposal = 97,         // B97 WORLD=scenario
  kAcquiresHeldRecord = 101,            // B101
  kConfirmsBeforeStateWrite = 102,      // B102
  kLoadSkipsStateGaps = 103,            // B103
  kAcceptsStaleShareEpoch = 104,        // B104
  kArchivesWithoutDeadLetter = 105,     // B105
  kPrunesNeededSnapshot = 106,          // B106
  kDeliversAbortedRecord = 107,         // B107
  kAssignsUnrevokedTask = 111,          // B111
  kAssignsSecondTaskCopy = 112,         // B112
  kDeletesBeforeUpload = 121,           // B121 WORLD=tiered
  kRestartsWithoutProducers = 122,      // B122 WORLD=tiered
  kIgnoresLaterAborts = 123,            // B123 WORLD=tiered
  kStoreFailureIsOutOfRange = 124,      // B124 WORLD=tiered
  kKeepsAbandonedUpload = 125,          // B125 WORLD=tiered
  kListsUnflushedTopic = 126,           // B126 WORLD=power
  kKeepsUnsyncedTopicListed = 127,      // B127 WORLD=power
  kSkipsJournalSync = 128,              // B128 WORLD=power
  kReplaysTruncatedRecords = 129,       // B129 WORLD=power
  kRepairTakesOneBatch = 131,           // B131 WORLD=damage
  kHealsOnlyIsrMembers = 132,           // B132 WITH=healing
  kWitnessExpectsNoLog = 133,           // B133 WORLD=scenario
  kObeysAnyTruncation = 134,            // B134 WORLD=scenario
  kTrustsOwnClock = 135,                // B135 WORLD=victim
  kForgetsErasedSchemaId = 136,         // B136 WORLD=registry
};

#ifdef MOLDAU_PLANTED_BUGS
inline PlantedBug planted_bug = PlantedBug::kNone;  // chosen once, before anything runs
inline bool is_planted(PlantedBug bug) {
  return planted_bug == bug;
}
#else
constexpr bool is_planted(PlantedBug) {
  return false;
}
#endif

}  // namespace moldau
