#include "log/retention/deletion_rule.h"

#include <fmt/format.h>

namespace moldau {
namespace {

// An empty cleanup.policy keeps the records only in the remote tier, so the policy does not count here.
int64_t local_limit(const LogOptions& options, int64_t local, int64_t total) {
  constexpr int64_t kSameAsTotal = -2;
  if (!options.uploads()) return -1;
  if (local != kSameAsTotal) return local;
  return options.cleanup_paused ? -1 : total;
}

int64_t local_limit_ms(const LogOptions& options) {
  return local_limit(options, options.local_retention_ms, options.retention_ms);
}

int64_t local_limit_bytes(const LogOptions& options) {
  return local_limit(options, options.local_retention_bytes, options.retention_bytes);
}

// nullopt, also for the next function: it depends on the segment's age.
std::optional<DeletionCause> cause_in_both_tiers(const LogOptions& options, const DeletionBounds& bounds,
                                                 const OldestSegment& segment) {
  using enum DeletionCause;
  if ((!segment.active || bounds.disk_full) && segment.end <= bounds.log_start) return kLogStart;
  if (options.uploads() && !bounds.uploaded.by_this_replica) return kNone;
  const ExpiryLimits limits = expiry_limits(options);
  // A deposed leader's appends must not delete records from the bucket.
  const int64_t later_bytes = options.uploads() ? segment.later_committed_bytes : segment.later_bytes;
  if (limits.bytes >= 0 && later_bytes >= limits.bytes) return kSize;
  if (limits.ms < 0 || (options.uploads() && segment.base > bounds.log_start)) return kNone;
  if (!segment.age) return std::nullopt;
  return segment.age->records_ms > limits.ms ? kAge : kNone;
}

std::optional<DeletionCause> cause_on_disk(const LogOptions& options, const Uploaded& uploaded,
                                           const OldestSegment& segment) {
  using enum DeletionCause;
  if (const int64_t limit = local_limit_bytes(options); limit >= 0 && segment.later_bytes >= limit)
    return kLocalSize;
  if (const int64_t limit = local_limit_ms(options); limit >= 0) {
    if (!segment.age) return std::nullopt;
    if (segment.age->local_copy_ms > limit) return kLocalAge;
  }
  return segment.end <= uploaded.end && segment.base < uploaded.evict_below ? kEviction : kNone;
}

}  // namespace

Tiering decide_tiering(const LogOptions& options, const TieringFacts& facts) {
  using enum Tiering;
  if (facts.enabled) return facts.copy_disabled ? kReadOnly : kUploading;
  const bool may_be_enabled =
      options.cleanup_paused || (facts.recovered && !options.remote_delete_on_disable);
  if (facts.possible && may_be_enabled) return kReadOnly;
  // Also without a store: the replica must not raise its log start above records that other replicas have.
  if (!facts.turned_off) return kNone;
  return options.cleanup_compact ? kGivenUp : kTurnedOff;
}

ExpiryLimits expiry_limits(const LogOptions& options) {
  if (options.cleanup_paused) return {};
  if (!options.cleanup_delete) return {.deletes_on_disable = options.remote_delete_on_disable};
  return {options.retention_ms, options.retention_bytes, options.remote_delete_on_disable};
}

DeletionHold judge_compaction(const LogOptions& options, const CompactionFacts& facts) {
  using enum DeletionHold;
  if (options.cleanup_paused) return kPaused;
  if (!options.cleanup_compact) return kRetention;
  if (facts.damaged) return kDamage;
  if (!facts.clock_compared) return kClock;
  // A remote segment could bring back a key whose tombstone is gone.
  return facts.has_remote_segments.value_or(options.tiering != Tiering::kNone) ? kRemoteSegments : kNone;
}

DeletionVerdict judge_deletion(const LogOptions& options, const DeletionBounds& bounds,
                               const OldestSegment& segment) {
  using enum DeletionHold;
  std::optional<DeletionCause> cause = cause_in_both_tiers(options, bounds, segment);
  const bool needs_upload = cause == DeletionCause::kNone;
  if (needs_upload) cause = cause_on_disk(options, bounds.uploaded, segment);
  if (cause == DeletionCause::kNone || (segment.active && segment.empty))
    return {.hold = options.cleanup_paused ? kPaused : kRetention};
  if (segment.end > bounds.committed) return {cause.value_or(DeletionCause::kNone), kUncommitted};
  if (!cause) return {.hold = kUnknownAge};
  if (segment.active) return {*cause, kActive};
  // A crash could bring it back with a hole, or leave its successor without a producer snapshot.
  if (segment.end > bounds.flushed && !bounds.disk_full) return {*cause, kUnflushed};
  if (needs_upload && segment.end > bounds.uploaded.end) return {*cause, kUpload};
  if (needs_upload && segment.end > bounds.uploaded.checked_end) return {*cause, kStoreCheck};
  return {*cause, kNone};
}

std::string describe_cause(DeletionCause cause, const LogOptions& options, Offset log_start) {
  using enum DeletionCause;
  switch (cause) {
    case kNone: break;
    case kLogStart: return fmt::format("log start is {}", log_start.value);
    case kSize: return fmt::format("the log is larger than retention.bytes={}", options.retention_bytes);
    case kAge: return fmt::format("older than retention.ms={}", options.retention_ms);
    case kLocalSize:
      return fmt::format("the log is larger than local.retention.bytes={}", local_limit_bytes(options));
    case kLocalAge: return fmt::format("older than local.retention.ms={}", local_limit_ms(options));
    case kEviction: return "it is in tiered storage, and is evicted early";
  }
  return {};
}

std::string_view hold_name(DeletionHold hold) {
  using enum DeletionHold;
  switch (hold) {
    case kNone:
    case kUnknownAge: break;
    case kRetention: return "retention";
    case kPaused: return "cleanup_paused";
    case kUncommitted: return "uncommitted";
    case kActive: return "active";
    case kUnflushed: return "unflushed";
    case kUpload: return "upload";
    case kStoreCheck: return "store_check";
    case kDamage: return "damage";
    case kClock: return "clock";
    case kRemoteSegments: return "remote_segments";
  }
  return "next_check";
}

}  // namespace moldau
