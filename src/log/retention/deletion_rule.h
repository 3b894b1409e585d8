// The rule that decides what a log may delete: locally, in the remote tier and by compaction. Records go if there is a cause and
// no hold. Pure.
//
// Invariants
//   OnlyUploadedSegmentsGo  a cause that keeps the records in the log needs a remote copy whose objects were just seen
//   OldestFirst             no segment expires by age while older records wait in the remote tier for their own expiry
//   UnknownHolds            a fact that is not known yet counts as a hold
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "log/parts/log_options.h"

namespace moldau {

enum class DeletionCause : int8_t {
  kNone,
  kLogStart,
  kSize,  // this and the next raise the log start offset
  kAge,
  kLocalSize,  // these three delete only the local copy
  kLocalAge,
  kEviction,
};

enum class DeletionHold : int8_t {
  kNone,
  kRetention,  // there is no cause
  kPaused,
  kUnknownAge,
  kUncommitted,
  kActive,
  kUnflushed,
  kUpload,
  kStoreCheck,
  kDamage,  // these three hold only compaction
  kClock,
  kRemoteSegments,
};

struct TieringFacts {
  bool enabled = false;        // remote.storage.enable
  bool copy_disabled = false;  // remote.log.copy.disable
  bool possible = false;       // the broker has a store, and the topic is a user's
  bool turned_off = false;     // the settings show that it may have been on
  bool recovered = false;      // a recovery of the metadata may have lost the settings
};

Tiering decide_tiering(const LogOptions& options, const TieringFacts& facts);

// What may leave both tiers.
struct ExpiryLimits {
  int64_t ms = -1;  // -1: no limit
  int64_t bytes = -1;
  bool deletes_on_disable = false;
};

ExpiryLimits expiry_limits(const LogOptions& options);

struct CompactionFacts {
  bool damaged = false;
  bool clock_compared = true;
  std::optional<bool> has_remote_segments = false;  // from the log start offset on
};

DeletionHold judge_compaction(const LogOptions& options, const CompactionFacts& facts);

// What the remote tier has of a tiered log.
struct Uploaded {
  Offset end{0};          // finished segments of this log's epoch history cover the local offsets below it
  Offset evict_below{0};  // covered segments that begin below it are deleted whatever their age
  Offset checked_end{INT64_MAX};  // the store has just shown the objects below it
  bool by_this_replica = false;   // it leads, so it also applies the limits of both tiers
};

struct DeletionBounds {
  Offset log_start{0};
  Offset committed{0};
  Offset flushed{0};
  Uploaded uploaded{};
  bool disk_full = false;
};

struct OldestSegment {
  struct Age {
    int64_t records_ms = 0;
    int64_t local_copy_ms = 0;
  };
  Offset base, end;
  bool active = false;
  bool empty = false;
  int64_t later_bytes = 0;
  int64_t later_committed_bytes = 0;
  std::optional<Age> age{};
};

struct DeletionVerdict {
  DeletionCause cause = DeletionCause::kNone;
  DeletionHold hold = DeletionHold::kNone;

  bool expires() const { return cause == DeletionCause::kSize || cause == DeletionCause::kAge; }
};

DeletionVerdict judge_deletion(const LogOptions& options, const DeletionBounds& bounds,
                               const OldestSegment& segment);

std::string describe_cause(DeletionCause cause, const LogOptions& options, Offset log_start);
std::string_view hold_name(DeletionHold hold);

}  // namespace moldau
