// When a closed segment is uploaded (KIP-950, KIP-1241).
#pragma once
#include "tiered/upload/leader_view.h"

namespace moldau::tiered {

// For the oldest pending segment. Either lag is enough. nullopt: not before the log grows or the policy changes.
inline std::optional<WallMs> upload_due_at(const LeaderView& view, int64_t segment_bytes, WallMs newest_ms,
                                           WallMs now_ms) {
  const TierPolicy& policy = view.policy;
  if (!policy.uploads) return std::nullopt;
  if (policy.copy_lag_bytes >= 0 && view.pending_bytes - segment_bytes >= policy.copy_lag_bytes)
    return now_ms;
  if (policy.copy_lag_ms < 0) return std::nullopt;
  // One record from the future must not keep all later segments on the disk.
  return newest_ms > now_ms ? now_ms : wall_after(newest_ms, policy.copy_lag_ms);
}

}  // namespace moldau::tiered
