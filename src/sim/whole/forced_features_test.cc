// Runs in which one feature is forced. Each asserts that what it is about has happened.
#include <gtest/gtest.h>

#include "sim/whole/cluster_run.h"
#include "sim/whole/power_sweep.h"

namespace moldau::sim {
namespace {

using Counters = std::map<std::string, int64_t>;

void run_clean(std::string_view world, uint64_t seed, Counters& counters) {
  const ClusterRunResult result =
      (world == "sweep" ? run_power_sweep : run_cluster)({.seed = seed, .forced = feature_named(world)});
  for (const auto& [name, count] : result.rare) counters[name] += count;
  for (const auto& [invariant, text] : result.violations)
    ADD_FAILURE() << invariant << ": " << text << "\n  replay: ./dev sim WORLD=" << world << " SEED=" << seed;
}

void expect_clean(std::string_view world, uint64_t first_seed, uint64_t seeds,
                  std::initializer_list<const char*> events) {
  Counters counters;
  for (uint64_t seed = first_seed; seed < first_seed + seeds; ++seed) run_clean(world, seed, counters);
  for (const char* name : events) EXPECT_GT(counters[name], 0) << name;
}

void expect_repairs(uint64_t first_seed, uint64_t seeds) {
  expect_clean("damage", first_seed, seeds, {"damage: a bit of a batch", "damage: a segment removed"});
}

void expect_tiering(uint64_t first_seed, uint64_t seeds) {
  expect_clean("tiered", first_seed, seeds,
               {"tier: a remote fetch", "tier: a follower restarted from the store",
                "tier: a remote segment expired", "tier: an upload was abandoned"});
}

void expect_outages(uint64_t first_seed, uint64_t seeds) {
  expect_clean(
      "power", first_seed, seeds,
      {"path: journal: records are replayed", "path: journal: wraps", "power: a loss follows a truncation",
       "a topic was created again", "power: leaders without one broker", "power: flush.messages changes",
       "fault: a disk is full"});
}

void expect_survival(uint64_t first_seed, uint64_t seeds) {
  expect_clean(
      "victim", first_seed, seeds,
      {"victim: it leads a partition", "victim: a directory is absent", "victim: a directory is rolled back",
       "victim: a second process", "victim: its clock jumps ahead", "victim: a bit is flipped",
       "victim: all acknowledged records were read"});
}

void expect_clean_sweep(uint64_t variant, uint64_t step) {
  Counters counters;
  run_clean("sweep", variant * kSweepStride, counters);
  const auto calls = static_cast<uint64_t>(counters[kSweptCalls]);
  ASSERT_LT(calls, kSweepStride);
  for (uint64_t nth = step; nth <= calls; nth += step)
    run_clean("sweep", variant * kSweepStride + nth, counters);
  EXPECT_EQ(counters["power: it fails at a disk call"], static_cast<int64_t>(calls / step));
  EXPECT_GT(counters["path: journal: records are replayed"], 0);
}

TEST(ForcedFeature, Damage) {
  expect_repairs(1, 8);
}

TEST(ForcedFeature, Tiering) {
  expect_tiering(1, 12);
}

TEST(ForcedFeature, PowerLoss) {
  expect_outages(1, 12);
}

TEST(ForcedFeature, PowerLossAtSampledDiskCalls) {
  expect_clean_sweep(1, 71);
}

TEST(ForcedFeature, OneBadNode) {
  expect_survival(1, 30);
}

TEST(ForcedFeature, QuorumRecovery) {
  expect_clean("recovery", 1, 10, {"recovery: a new quorum", "recovery: from a backup"});
}

TEST(ForcedFeature, Undelete) {
  expect_clean("undelete", 1, 8, {"path: a topic is undeleted"});
}

TEST(ForcedFeature, BackupAndRestore) {
  expect_clean("backup", 1, 4, {"backup: an atomic point", "backup: a restore continues"});
}

TEST(ForcedFeature, ASeedReplaysToTheSameTrace) {
  for (const Feature feature : {Feature::kTiering, Feature::kOutages, Feature::kVictim})
    EXPECT_EQ(run_cluster({.forced = feature}).trace_hash, run_cluster({.forced = feature}).trace_hash);
}

TEST(SlowForcedFeature, Damage) {
  expect_repairs(9, 112);
}

TEST(SlowForcedFeature, Tiering) {
  expect_tiering(13, 80);
}

TEST(SlowForcedFeature, PowerLoss) {
  expect_outages(13, 58);
}

TEST(SlowForcedFeature, PowerLossAtSampledDiskCalls) {
  expect_clean_sweep(2, 11);
}

TEST(SlowForcedFeature, OneBadNode) {
  expect_survival(31, 100);
}

}  // namespace
}  // namespace moldau::sim
