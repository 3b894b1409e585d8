#include "sim/seed_jobs.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <string_view>
#include <utility>

#include "base/assert.h"

namespace moldau::sim {
namespace {

constexpr uint64_t kMostOfAShare = 250;
constexpr uint64_t kShareOfOpenRange = 10;  // small, because a share that has started is finished
constexpr uint64_t kMostJobs = 64;

struct Share {
  uint64_t next = 0, end = 0;
  std::FILE* told =
      nullptr;  // by the process: lines "counter N NAME" and "failure N NAME", after each seed "seed N"
};

void tell(std::FILE* to, uint64_t seed, const SeedReport& report) {
  for (const auto& [name, count] : report.counters)
    std::fprintf(to, "counter %lld %s\n", static_cast<long long>(count), name.c_str());
  for (const auto& [name, count] : report.failures)
    std::fprintf(to, "failure %lld %s\n", static_cast<long long>(count), name.c_str());
  std::fprintf(to, "seed %llu\n", static_cast<unsigned long long>(seed));
  std::fflush(to);  // an abort doesn't
}

pid_t begin(Share& share, const std::function<SeedReport(uint64_t)>& run_seed) {
  std::fflush(nullptr);
  share.told = std::tmpfile();
  ASSERT(share.told, "a temporary file");
  const pid_t pid = fork();
  ASSERT(pid >= 0, "another process");
  if (pid > 0) return pid;
  for (uint64_t seed = share.next; seed < share.end; ++seed) {
    tell(share.told, seed, run_seed(seed));
    std::fflush(stdout);
  }
  _exit(0);
}

// What the process has told, up to the last seed that it finished.
SeedReport finish(Share& share) {
  SeedReport all, one;
  std::rewind(share.told);
  char line[512];
  while (std::fgets(line, sizeof line, share.told)) {
    char kind[16];
    long long number = 0;
    int name_at = 0;
    if (std::sscanf(line, "%15s %lld %n", kind, &number, &name_at) < 2) continue;
    std::string name = line + name_at;
    if (name.ends_with('\n')) name.pop_back();
    if (kind == std::string_view("seed")) {
      share.next = static_cast<uint64_t>(number) + 1;
      all.add(std::exchange(one, {}));
    } else if (kind == std::string_view("counter")) {
      one.counters[name] += number;
    } else {
      one.failures[name] += number;
      one.failed += static_cast<uint64_t>(number);
    }
  }
  std::fclose(share.told);
  return all;
}

}  // namespace

SeedReport run_seeds(uint64_t from, uint64_t seeds, int jobs,
                     const std::function<SeedReport(uint64_t)>& run_seed,
                     const std::function<bool()>& go_on) {
  SeedReport all;
  std::map<pid_t, Share> running;
  const uint64_t at_a_time = std::min(static_cast<uint64_t>(std::max(jobs, 1)), kMostJobs);
  const uint64_t each =
      std::clamp<uint64_t>(seeds / (4 * at_a_time), 1, go_on ? kShareOfOpenRange : kMostOfAShare);
  uint64_t next = from;
  for (;;) {
    while (next < from + seeds && running.size() < at_a_time && (!go_on || go_on())) {
      Share share{next, std::min(next + each, from + seeds)};
      next = share.end;
      running.emplace(begin(share, run_seed), share);
    }
    if (running.empty()) break;
    int status = 0;
    const auto ended = running.extract(wait(&status));
    ASSERT(!ended.empty(), "one of them has ended");
    Share share = ended.mapped();
    all.add(finish(share));
    if (share.next == share.end) continue;
    all.fail("assertion");
    if (++share.next < share.end) running.emplace(begin(share, run_seed), share);
  }
  all.seeds = next - from;
  return all;
}

}  // namespace moldau::sim
