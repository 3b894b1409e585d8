// Allowances: behaviour that the simulator excuses or avoids, although a user may not expect it. Each has a row in
// docs/internals/failure-model.md. A run counts how often it has used each, and a long run prints the sums.
#pragma once
#include <array>
#include <string>
#include <string_view>

#include "sim/invariants/rare_events.h"

namespace moldau::sim {

enum class Allowance : uint8_t {
  kLostRecords,
  kDivergedLog,
  kReconfiguredPartition,
  kHotTail,
  kTornWrite,
  kDamagedTail,
  kLostWrite,
  kMovedOffset,
  kUnnoticedDamage,
  kDamageBeforeOutage,
  kForgottenBatch,
  kOutdatedMetadata,
  kForgetfulVoter,
  kHiddenLog,
  kLostCatalog,
  kUnprovenDeletion,
  kRestartedSegment,
  kClockSkew,
  kSharedQuota,
  kSuspendedRegistry,
  kForeignManifest,
};

inline constexpr auto kAllowanceNames = std::to_array<std::string_view>({
    "lost records",
    "diverged log",
    "reconfigured partition",
    "hot tail",
    "torn write",
    "damaged tail",
    "lost write",
    "moved offset",
    "unnoticed damage",
    "damage before an outage",
    "forgotten batch",
    "outdated metadata",
    "forgetful voter",
    "hidden log",
    "lost catalog",
    "unproven deletion",
    "restarted segment",
    "clock skew",
    "shared quota",
    "suspended registry",
    "foreign manifest",
});
static_assert(kAllowanceNames.size() == static_cast<size_t>(Allowance::kForeignManifest) + 1);

inline constexpr std::string_view kAllowancePrefix = "allowance: ";  // of the counters

inline void allow(RareEvents& rare, Allowance allowance) {
  rare.met(std::string(kAllowancePrefix).append(kAllowanceNames.at(static_cast<size_t>(allowance))));
}

}  // namespace moldau::sim
