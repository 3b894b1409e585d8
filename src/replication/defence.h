// How a replica defends committed records against a leader that lacks them (docs/internals/trusted-logs.md). Pure.
//
// Invariants
//   DefendedRecords  a leader makes a follower truncate below its high watermark only if the metadata permits it, if damage or
//                    compaction explains the difference, or if an older node could not settle the conflict
//   KeptRecords      what a leader makes it truncate stays on its disk, unless it is sure that those records were not committed
#pragma once
#include <cstdint>

#include "base/ids.h"

namespace moldau {

// What the metadata says about one replica.
enum class ConflictStanding : uint8_t {
  kUnsupported,  // a controller, or a broker of the partition, is Apache Kafka
  kDefends,
  kInConflict,   // the logs were compared, and the leader still lacks its records
  kMayTruncate,  // an unclean election has given them up
};

enum class Truncation : uint8_t {
  kDiscard,    // truncate: the records were not committed
  kKeep,       // truncate, and keep the batches in a file: they may have been committed
  kPermitted,  // the same for committed records that an unclean election has given up
  kForced,     // the same without such a decision, which raises an alarm
  kReport,     // refuse, and ask the controller to compare the logs
  kRefuse,     // refuse: the controller has compared them already
};

// A leader demands that a follower truncate its log. This is what the follower knows.
struct TruncationDemand {
  Offset to;
  Offset high_watermark;  // the follower's
  ConflictStanding standing = ConflictStanding::kDefends;
  bool is_complete =
      true;  // its LogStatus. If not, the high watermark may be older than what it has acknowledged
  // Everything from `to` up to the high watermark is damaged. Those bytes are no records to defend.
  bool is_damaged = false;
  // The topic is compacted, and the leader has offsets up to the high watermark. It may have copied a compacted log, and
  // then lacks a whole leader epoch although it lacks no record.
  bool may_be_compacted = false;
};

constexpr Truncation judge_truncation(const TruncationDemand& demand) {
  if (demand.to >= demand.high_watermark)
    return demand.is_complete ? Truncation::kDiscard : Truncation::kKeep;
  if (demand.is_damaged || demand.may_be_compacted) return Truncation::kKeep;
  switch (demand.standing) {
    case ConflictStanding::kUnsupported: return Truncation::kForced;
    case ConflictStanding::kDefends: return Truncation::kReport;
    case ConflictStanding::kInConflict: return Truncation::kRefuse;
    case ConflictStanding::kMayTruncate: return Truncation::kPermitted;
  }
  return Truncation::kRefuse;
}

}  // namespace moldau
