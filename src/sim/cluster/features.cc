#include "sim/cluster/features.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sim/cluster/cluster_plan.h"

namespace moldau::sim {
namespace {

using enum Feature;

struct FeatureRow {
  Feature feature;
  std::string_view name;
  uint64_t percent;
  bool (*is_in)(const ClusterPlan&);
  std::string_view evidence = {};  // the counter that shows that it has happened; empty: it always does
};

template <auto Member>
bool is_set(const ClusterPlan& plan) {
  return static_cast<bool>(plan.*Member);
}

constexpr auto kFeatures = std::to_array<FeatureRow>({
    {kVictim, "victim", 12, is_set<&ClusterPlan::victim>},
    {kAnyLoss, "any-loss", 13, [](const ClusterPlan& plan) { return plan.peril == DiskPeril::kAnyLoss; }},
    {kLostDisks, "lost-disks", 22, [](const ClusterPlan& plan) { return plan.loses_disks(); }},
    {kOutages, "power", 12, is_set<&ClusterPlan::outages>, "power: all nodes lose it"},
    {kDamage, "damage", 15, is_set<&ClusterPlan::damage>, "damage: a partition"},
    {kTiering, "tiered", 12, is_set<&ClusterPlan::tiered>, "tier: a segment was uploaded"},
    {kDirectories, "directories", 15, is_set<&ClusterPlan::directories>, "a move to another directory"},
    {kRecovery, "recovery", 10, is_set<&ClusterPlan::recovery>, "recovery: a new quorum"},
    {kQuorumAcks, "quorum-acks", 50, is_set<&ClusterPlan::quorum_acks>},
    {kAdministration, "administration", 50, is_set<&ClusterPlan::administration>},
    {kHealing, "healing", 20, is_set<&ClusterPlan::heal_delay_ms>},
    {kClocks, "clocks", 30, is_set<&ClusterPlan::clock_faults>},
    {kFullDisks, "full-disks", 50, is_set<&ClusterPlan::disk_full>, "fault: a disk is full"},
    {kStalls, "stalls", 30, is_set<&ClusterPlan::disk_stalls>},
    {kHalfDead, "half-dead", 15, is_set<&ClusterPlan::half_dead>},
    {kQuotas, "quotas", 15, is_set<&ClusterPlan::byte_rate_quota>},
    {kTransactions, "transactions", 25, is_set<&ClusterPlan::transactions>},
    {kGroups, "groups", 25, is_set<&ClusterPlan::groups>},
    {kShares, "shares", 18, is_set<&ClusterPlan::shares>},
    {kStreams, "streams", 12, is_set<&ClusterPlan::streams>},
    {kCompaction, "compaction", 30, is_set<&ClusterPlan::compaction>},
    {kMirror, "mirror", 12, is_set<&ClusterPlan::mirror>, "mirror: it has stopped"},
    {kRegistry, "registry", 12, is_set<&ClusterPlan::registry>},
    {kUndelete, "undelete", 30, is_set<&ClusterPlan::undelete>},
    {kBackup, "backup", 30, is_set<&ClusterPlan::backup>, "backup: an atomic point"},
});

struct Exclusion {
  Feature feature;
  std::vector<Feature> others;
};

// The pairs that are not permitted.
const std::array<Exclusion, 4> kExclusions{{
    // Nothing is promised about a transaction, a group's offsets, a key's last value or a schema once committed records are lost.
    {kAnyLoss, {kTransactions, kGroups, kShares, kStreams, kCompaction, kMirror, kRegistry, kBackup}},
    // The promise is about one bad node. These faults harm the disks of the others too.
    {kVictim, {kAnyLoss, kLostDisks, kOutages, kDamage, kRecovery, kHalfDead}},
    // The quota is about what the producers write, so a backup would never catch up.
    {kBackup, {kQuotas}},
    // Nothing repairs a kept log, and a full disk drops it. Tiered runs wait for the sweep of deleted topics.
    {kUndelete, {kAnyLoss, kLostDisks, kVictim, kDamage, kFullDisks, kTiering}},
}};

std::string pair_counter(const FeatureRow& first, const FeatureRow& second) {
  return fmt::format("{}{} and {}", kPairPrefix, first.name, second.name);
}

template <class Visit>
void for_each_permitted_pair(const Visit& visit) {
  for (size_t i = 0; i < kFeatures.size(); ++i)
    for (size_t j = i + 1; j < kFeatures.size(); ++j)
      if (is_permitted(kFeatures[i].feature, kFeatures[j].feature)) visit(kFeatures[i], kFeatures[j]);
}

}  // namespace

std::optional<Feature> feature_named(std::string_view name) {
  const auto row = std::ranges::find(kFeatures, name, &FeatureRow::name);
  return row == kFeatures.end() ? std::nullopt : std::optional(row->feature);
}

bool is_permitted(Feature one, Feature other) {
  return std::ranges::none_of(kExclusions, [&](const Exclusion& row) {
    return (row.feature == one && std::ranges::count(row.others, other) > 0) ||
           (row.feature == other && std::ranges::count(row.others, one) > 0);
  });
}

bool draw_feature(Prng& prng, Feature feature, const ClusterPlan& plan, std::optional<Feature> forced) {
  const bool drawn = prng.chance(std::ranges::find(kFeatures, feature, &FeatureRow::feature)->percent);
  return feature == forced || (drawn && std::ranges::all_of(kFeatures, [&](const FeatureRow& row) {
                                 return (row.feature != forced && !row.is_in(plan)) ||
                                        is_permitted(row.feature, feature);
                               }));
}

std::vector<std::string_view> feature_names(const ClusterPlan& plan) {
  std::vector<std::string_view> names;
  for (const FeatureRow& row : kFeatures)
    if (row.is_in(plan)) names.push_back(row.name);
  return names;
}

void count_pairs(const ClusterPlan& plan, RareEvents& rare) {
  const auto happened = [&](const FeatureRow& row) {
    return row.is_in(plan) && (row.evidence.empty() || rare.counts().contains(row.evidence));
  };
  for_each_permitted_pair([&](const FeatureRow& first, const FeatureRow& second) {
    if (happened(first) && happened(second)) rare.met(pair_counter(first, second));
  });
}

PairCoverage pair_coverage(const std::map<std::string, int64_t, std::less<>>& counters) {
  PairCoverage coverage;
  for_each_permitted_pair([&](const FeatureRow& first, const FeatureRow& second) {
    ++coverage.permitted;
    if (const std::string name = pair_counter(first, second); !counters.contains(name))
      coverage.never_met.push_back(name.substr(kPairPrefix.size()));
  });
  return coverage;
}

}  // namespace moldau::sim
