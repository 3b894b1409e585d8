// How a replica defends committed records against a leader that lacks them (docs/internals/conflicts.md). Pure.
//
// Invariants
//   DefendedRecords  a follower truncates below its high watermark only if the metadata permits it, or cannot
//   KeptRecords      what it truncates stays on its disk, unless it is sure that its high watermark was not above it
#pragma once
#include <cstdint>

#include "base/ids.h"

namespace moldau {

// What the metadata says about one replica.
enum class ConflictStanding : uint8_t {
  kUnsupported,  // a controller, or a broker of the partition, is Apache Kafka or an older release
  kDefends,
  kInConflict,   // the logs were compared, and the leader still lacks its records
  kMayTruncate,  // an unclean election has given them up
};

enum class Truncation : uint8_t {
  kDiscard,
  kKeep,       // the records may have been committed
  kPermitted,  // they were; keep them
  kForced,     // the same without a decision, which raises an alarm
  kReport,     // refuse, and depose the leader
  kRefuse,
};

// The leader wants the log truncated to `to`. Not `is_current`: the high watermark is that of a checkpoint of unknown age.
constexpr Truncation judge_truncation(Offset to, Offset high_watermark, bool is_current,
                                      ConflictStanding standing) {
  if (to >= high_watermark) return is_current ? Truncation::kDiscard : Truncation::kKeep;
  switch (standing) {
    case ConflictStanding::kUnsupported: return Truncation::kForced;
    case ConflictStanding::kDefends: return Truncation::kReport;
    case ConflictStanding::kInConflict: return Truncation::kRefuse;
    case ConflictStanding::kMayTruncate: return Truncation::kPermitted;
  }
  return Truncation::kRefuse;
}

}  // namespace moldau
