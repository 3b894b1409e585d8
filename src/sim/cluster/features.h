// Features: the independent draws of a ClusterPlan, the few pairs of them that are not permitted, and which pairs have met.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/invariants/rare_events.h"
#include "sim/prng.h"

namespace moldau::sim {

struct ClusterPlan;

enum class Feature : uint8_t {
  kVictim,
  kAnyLoss,
  kLostDisks,
  kOutages,
  kDamage,
  kTiering,
  kDirectories,
  kRecovery,
  kQuorumAcks,
  kAdministration,
  kHealing,
  kClocks,
  kFullDisks,
  kStalls,
  kHalfDead,
  kQuotas,
  kTransactions,
  kGroups,
  kShares,
  kStreams,
  kCompaction,
  kMirror,
  kRegistry,
  kUndelete,
  kBackup,
};

std::optional<Feature> feature_named(std::string_view name);  // as in WORLD=
bool is_permitted(Feature one, Feature other);

// Whether the plan gets the feature. It always gets `forced`, and no feature that is not permitted with those before it.
bool draw_feature(Prng& prng, Feature feature, const ClusterPlan& plan, std::optional<Feature> forced);

std::vector<std::string_view> feature_names(const ClusterPlan& plan);

// At the end of a run: counts each pair of the plan's features. A feature of which nothing has happened does not count.
void count_pairs(const ClusterPlan& plan, RareEvents& rare);

inline constexpr std::string_view kPairPrefix = "pair: ";  // of the counters

struct PairCoverage {
  int permitted = 0;
  std::vector<std::string> never_met;
};
PairCoverage pair_coverage(const std::map<std::string, int64_t, std::less<>>& counters);

}  // namespace moldau::sim
