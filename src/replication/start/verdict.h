// The status of a replica after a start (docs/internals/trusted-logs.md). Pure.
//
// Invariants
//   complete is proven  it takes an accepted kind of stop, and a record of the log's end from outside the log that agrees
//   a loss is proven    it takes evidence of records that the log lacks. Missing evidence means unverified
//   no start raises it  the status is never better than the stored one
#pragma once
#include <cstdint>
#include <optional>

#include "base/ids.h"
#include "log/damage/log_status.h"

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
  bool claim_refused = false;     // by the controller, which knows a later registration
  bool directory_gone = false;    // the metadata has it in a directory that the broker lacks, or as lost
  bool may_be_outdated = false;   // that directory may have a later log than the one that was found
  std::optional<Offset> log_end;  // none: there is no log
  bool partial_copy = false;      // the log is the target of a move that had not finished
  bool set_aside = false;         // a -stray directory has its topic id
  bool damaged = false;
  LogStatus stored =
      LogStatus::kComplete;  // the loader has lowered it if records are missing that the manifest lists
  // From the checkpoint files; none: they have no entry.
  std::optional<Offset> high_watermark, recovery_point;
  // From the crash witness.
  Offset witnessed_end{0}, witnessed_high_watermark{0};
  bool differs_from_witness = false;
};

// What the metadata says about the replica and its cluster.
struct ReplicaStanding {
  bool replicated = false;
  bool counted = false;    // it is in the ISR or the ELR
  bool has_peers = false;  // another replica's broker is registered
  bool has_moldau_rules = false;

  bool compares_logs() const { return has_peers && has_moldau_rules; }
};

struct ReplicaVerdict {
  LogStatus status = LogStatus::kUnverified;
  Offset committed{0};         // the highest high watermark that it has known
  bool missing = false;        // it has no log, but had one with records, or may have one on an absent disk
  bool must_report = false;    // the broker assigns it to the directory LOST before it asks to be unfenced
  bool refutes_claim = false;  // the broker's claim cannot be trusted for any replica
};

ReplicaVerdict judge_replica(const ReplicaEvidence& evidence, const ReplicaStanding& standing);

}  // namespace moldau
