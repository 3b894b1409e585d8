// The one answer to "is this replica complete?" after a start (docs/internals/replica-start.md). Pure.
//
// Invariants
//   complete is proven    it takes an accepted kind of stop, and a record of the log's end from outside the log that agrees
//   incomplete is proven  it takes evidence of records that the log lacks. Missing evidence means unknown
#pragma once
#include <cstdint>
#include <optional>

#include "base/ids.h"

namespace moldau {

// What the broker has said about this replica in its registration.
enum class StopClaim : uint8_t {
  kNone,
  kSynced,  // it has synced every record that it acknowledged
  kCrash,   // only the process has ended
  kClean,
};

struct ReplicaEvidence {
  StopClaim claim = StopClaim::kNone;
  bool directory_gone = false;    // the metadata has it in a directory that the broker lacks, or as lost
  std::optional<Offset> log_end;  // none: there is no log
  bool partial_copy = false;      // the log is the target of a move that had not finished
  bool set_aside = false;         // a -stray directory has its topic id
  bool damaged = false;
  bool unverified =
      false;             // an earlier start could not prove the log complete, and it has not caught up since
  Offset listed_end{0};  // from the manifest, if the log no longer reaches it
  // From the checkpoint files; none: they have no entry.
  std::optional<Offset> high_watermark, recovery_point;
  // From the crash witness.
  Offset witnessed_end{0}, witnessed_high_watermark{0};
  bool differs_from_witness = false;
};

enum class Completeness : uint8_t { kComplete, kUnknown, kIncomplete };

struct ReplicaVerdict {
  Completeness completeness = Completeness::kUnknown;
  Offset committed{0};         // the highest high watermark that it has known
  Offset known_end{0};         // the log has once reached this far
  bool missing = false;        // it had a log with records, or may have one on an absent disk
  bool refutes_claim = false;  // the broker's claim cannot be trusted for any replica
};

ReplicaVerdict judge_replica(const ReplicaEvidence& evidence);

// What the metadata says about the replica and its cluster.
struct ReplicaStanding {
  bool replicated = false;
  bool counted = false;  // it is in the ISR or the ELR
  bool has_slack = false;
  bool compares_logs = false;  // unclean elections do
  bool settles_conflicts = false;
};

// Whether the broker reports the replica in the directory LOST before it asks to be unfenced.
bool must_report_loss(const ReplicaEvidence& evidence, const ReplicaVerdict& verdict,
                      const ReplicaStanding& standing);

}  // namespace moldau
