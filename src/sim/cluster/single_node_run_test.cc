#include "sim/cluster/single_node_run.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "base/testdata/environment.h"

namespace moldau::sim {
namespace {

std::string joined(const std::vector<std::string>& lines) {
  std::string out;
  for (const auto& line : lines) out += line + "\n";
  return out;
}

void expect_clean_runs(uint64_t default_seeds) {
  std::map<std::string, int64_t> counters;
  const uint64_t seeds = test::number_in("MOLDAU_SEEDS", default_seeds);
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    const RunResult result = run_single_node({.seed = seed});
    ASSERT_TRUE(result.violations.empty()) << "./dev sim SEED=" << seed << "\n" << joined(result.violations);
    for (const auto& [name, count] : result.counters) counters[name] += count;
  }
  if (seeds < 100) return;
  // A rare event that no seed reached is a hole in the test.
  for (const char* name : {"power loss", "process kill", "crash while starting", "crash at a disk call",
                           "sync fails", "pause", "dropped connections", "clogged link", "clean stop",
                           "stop while starting", "acknowledged", "commits", "generations"}) {
    EXPECT_GT(counters[name], 0) << name;
  }
}

TEST(SingleNodeRun, NothingThatWasPromisedIsLost) {
  expect_clean_runs(20);
}

TEST(SlowSingleNodeRun, NothingIsLostAndEveryRareEventIsMet) {
  expect_clean_runs(100);
}

// A run, and every event of it: if two differ, the first event that does says more than two hashes.
struct Replay {
  std::vector<std::string> events;
  RunResult result;
  explicit Replay(uint64_t seed)
      : result(run_single_node(
            {.seed = seed, .on_event = [this](const std::string& line) { events.push_back(line); }})) {}
};

std::string first_difference(const Replay& one, const Replay& other) {
  const auto [a, b] = std::ranges::mismatch(one.events, other.events);
  std::string said =
      fmt::format("event {} of {} and {}:\n", a - one.events.begin(), one.events.size(), other.events.size());
  for (auto before = a - std::min<ptrdiff_t>(10, a - one.events.begin()); before != a; ++before)
    said += "  " + *before + "\n";
  if (a != one.events.end()) said += "1 " + *a + "\n";
  if (b != other.events.end()) said += "2 " + *b + "\n";
  return said;
}

TEST(SingleNodeRun, ASeedReplaysToTheSameTrace) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    const Replay first(seed), second(seed);
    EXPECT_EQ(first.result.trace_hash, second.result.trace_hash)
        << seed << ": " << first_difference(first, second);
    EXPECT_EQ(first.result.counters, second.result.counters) << seed;
  }
  EXPECT_NE(run_single_node({.seed = 1}).trace_hash, run_single_node({.seed = 2}).trace_hash);
}

}  // namespace
}  // namespace moldau::sim
