#include "sim/power/power_run.h"

#include <gtest/gtest.h>

namespace moldau::sim {
namespace {

using Counters = std::map<std::string, int64_t>;

void expect_clean(std::string_view world, uint64_t seed, Counters& counters) {
  const ClusterRunResult result = (world == "power" ? run_power : run_power_sweep)({.seed = seed});
  for (const auto& [name, count] : result.rare) counters[name] += count;
  for (const auto& [invariant, text] : result.violations)
    ADD_FAILURE() << invariant << ": " << text << "\n  replay: ./dev sim WORLD=" << world << " SEED=" << seed;
}

void expect_journal_was_needed(Counters& counters) {
  for (const char* name :
       {"path: journal: records are replayed", "path: journal: wraps", "power: a loss follows a truncation",
        "power: a topic is replaced", "power: a move is accepted"})
    EXPECT_GT(counters[name], 0) << name;
}

void expect_clean_outages(uint64_t first_seed, uint64_t seeds) {
  Counters counters;
  for (uint64_t seed = first_seed; seed < first_seed + seeds; ++seed) expect_clean("power", seed, counters);
  expect_journal_was_needed(counters);
  for (const char* name :
       {"power: leaders without one broker", "power: flush.messages changes", "power: a disk is full"})
    EXPECT_GT(counters[name], 0) << name;
}

void expect_clean_sweep(uint64_t variant, uint64_t step) {
  Counters counters;
  expect_clean("sweep", variant * kSweepStride, counters);
  const auto calls = static_cast<uint64_t>(counters[kSweptCalls]);
  ASSERT_LT(calls, kSweepStride);
  for (uint64_t nth = step; nth <= calls; nth += step)
    expect_clean("sweep", variant * kSweepStride + nth, counters);
  EXPECT_EQ(counters["power: it fails at a disk call"], static_cast<int64_t>(calls / step));
  EXPECT_GT(counters["path: journal: records are replayed"], 0);
}

TEST(PowerLoss, KeepsInvariants) {
  expect_clean_outages(1, 20);
}

TEST(PowerLoss, AtSampledDiskCalls) {
  expect_clean_sweep(1, 71);
}

TEST(PowerLoss, BetweenTheRenamesOfAMove) {
  Counters counters;
  expect_clean("power", 2937274415333, counters);
}

TEST(PowerLoss, WhileAFormerTopicsLogIsSetAside) {
  Counters counters;
  expect_clean("power", 328267233050, counters);
}

TEST(PowerLoss, SeedReplaysToTheSameTrace) {
  EXPECT_EQ(run_power({.seed = 1}).trace_hash, run_power({.seed = 1}).trace_hash);
}

TEST(SlowPowerLoss, KeepsInvariants) {
  expect_clean_outages(21, 50);
}

TEST(SlowPowerLoss, AtSampledDiskCalls) {
  expect_clean_sweep(2, 11);
}

}  // namespace
}  // namespace moldau::sim
