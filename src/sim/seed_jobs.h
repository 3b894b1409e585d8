// Seeds in several processes. Each process runs a share of them and ends, so that the memory of a run is that of a share; one that
// aborts costs the seed that it was at, the rest of its share is run by another.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace moldau::sim {

struct SeedReport {  // of one seed, or of many together
  std::map<std::string, int64_t, std::less<>> counters = {};
  std::map<std::string, int64_t, std::less<>> failures = {};  // seeds by the name of what failed first
  uint64_t failed = 0;
  uint64_t seeds = 0;  // how many run_seeds() has run

  void fail(const std::string& name) { ++failed, ++failures[name]; }
  void add(const SeedReport& other) {
    for (const auto& [name, count] : other.counters) counters[name] += count;
    for (const auto& [name, count] : other.failures) failures[name] += count;
    failed += other.failed;
  }
};

// Runs `run_seed` for `seeds` seeds from `from` on, in `jobs` processes at a time; what it prints is printed as it comes.
// If `go_on` is given, it is called before each process starts, and false ends the range early. The range has no gaps.
SeedReport run_seeds(uint64_t from, uint64_t seeds, int jobs,
                     const std::function<SeedReport(uint64_t)>& run_seed,
                     const std::function<bool()>& go_on = {});

}  // namespace moldau::sim
