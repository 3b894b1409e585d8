// moldau_sim_run [SEEDS=n | MINUTES=n] [FROM=s] [JOBS=n] [SEED=s] [WORLD=cluster|start|node|search|scenario|sweep|FEATURE] [WITH=text] [LOG=1] [TRACE=1] [BUG=n]:
// simulates a range of seeds, in several processes if JOBS says so, or replays one. MINUTES starts at a random seed, uses all cores and prints the
// range. The last line says how many seeds, how many failed and by what, and the time.
// A feature (sim/cluster/features.cc) is WORLD=cluster with that draw forced. WITH skips the seeds of those worlds whose plan does not mention the text, such as "shares".
// moldau_sim_run HISTORY=file: checks the histories in that file (sim/history/history_text.h).
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <thread>

#include "base/planted_bug.h"
#include "base/time.h"
#include "sim/cluster/single_node_run.h"
#include "sim/history/history_checker.h"
#include "sim/history/history_text.h"
#include "sim/invariants/allowances.h"
#include "sim/invariants/coverage.h"
#include "sim/search/quorum_search.h"
#include "sim/seed_jobs.h"
#include "sim/whole/cluster_run.h"
#include "sim/whole/power_sweep.h"
#include "sim/whole/scenarios.h"
#include "sim/whole/start_run.h"

namespace {

using namespace moldau::sim;

struct Command {
  uint64_t from = 1;
  uint64_t seeds = 200;
  std::optional<moldau::Duration> time_limit;
  int jobs = 1;
  std::string world = "cluster";
  std::string history;
  std::string with;
  bool print_log = false;
  bool print_trace = false;
  int bug = 0;
  bool valid = true;
};

struct Outcome {
  uint64_t trace_hash = 0;
  std::vector<std::string> violations = {};
  std::map<std::string, int64_t, std::less<>> counters = {};
  std::string about = {};
  std::string failure = {};  // the name of what failed first
};

Command parse(int argc, char** argv) {
  Command command;
  for (int i = 1; i < argc; ++i) {  // first, because MINUTES changes the defaults of other arguments
    constexpr std::string_view kMinutes = "MINUTES=";
    if (!std::string_view(argv[i]).starts_with(kMinutes)) continue;
    char* end = nullptr;
    const double minutes = std::strtod(argv[i] + kMinutes.size(), &end);
    command.valid = minutes > 0 && *end == '\0';
    command.time_limit = moldau::from_seconds(minutes * 60);
    command.from = 1'000'000 + uint64_t{std::random_device()()} * 1'000;  // above the seeds of the tests
    command.seeds = uint64_t{1} << 40;
    command.jobs = static_cast<int>(std::thread::hardware_concurrency());
  }
  for (int i = 1; i < argc; ++i) {
    const std::string argument = argv[i];
    const size_t equals = argument.find('=');
    const std::string key = argument.substr(0, equals);
    const std::string value = equals == argument.npos ? "" : argument.substr(equals + 1);
    const uint64_t number = std::strtoull(value.c_str(), nullptr, 10);
    if (key == "SEEDS")
      command.seeds = number;
    else if (key == "SEED")
      command.from = number, command.seeds = 1;
    else if (key == "FROM")
      command.from = number;
    else if (key == "JOBS")
      command.jobs = static_cast<int>(number);
    else if (key == "WORLD" &&
             (value == "cluster" || value == "start" || value == "node" || value == "search" ||
              value == "scenario" || value == "sweep" || feature_named(value)))
      command.world = value;
    else if (key == "HISTORY" && !value.empty())
      command.history = value;
    else if (key == "WITH" && !value.empty())
      command.with = value;
    else if (key == "LOG")
      command.print_log = number != 0;
    else if (key == "TRACE")
      command.print_trace = number != 0;
    else if (key == "BUG")
      command.bug = static_cast<int>(number);
    else if (key != "MINUTES" || !command.time_limit)
      command.valid = false;
  }
  if (!command.with.empty() && command.world != "cluster" && !feature_named(command.world))
    command.valid = false;
  return command;
}

constexpr const char* kSkippedSeeds = "seeds skipped by WITH";

uint64_t running_seed = 0;

// An assertion has said on stderr what is wrong.
void tell_seed(int) {
  std::printf("seed %llu aborts\n  assertion: a part of the program found its own state wrong\n",
              static_cast<unsigned long long>(running_seed));
  std::fflush(stdout);
}

Outcome run(const Command& command, uint64_t seed) {
  Outcome outcome;
  if (command.world == "search") {  // the seed chooses the bounds
    const auto bounds = quorum_search_bounds();
    const SearchResult result = search_quorum_acks(bounds[(seed - 1) % bounds.size()]);
    outcome.counters["states"] = result.states;
    if (!result.violation.empty()) outcome.violations = {result.violation}, outcome.failure = "search";
    return outcome;
  }
  if (command.world == "node") {
    RunOptions options{.seed = seed, .print_log = command.print_log};
    if (command.print_trace) options.on_event = [](const std::string& line) { std::puts(line.c_str()); };
    RunResult result = run_single_node(options);
    outcome.trace_hash = result.trace_hash;
    outcome.violations = std::move(result.violations);
    outcome.counters.insert(result.counters.begin(), result.counters.end());
    if (!outcome.violations.empty()) outcome.failure = "node";
    return outcome;
  }
  const ClusterRunOptions options{seed, command.print_log, command.print_trace, feature_named(command.world)};
  ClusterRunResult result = command.world == "start"      ? run_start(options)
                            : command.world == "scenario" ? run_scenario(options)
                            : command.world == "sweep"    ? run_power_sweep(options)
                                                          : run_cluster(options);
  outcome.trace_hash = result.trace_hash;
  for (const Violation& v : result.violations) outcome.violations.push_back(v.invariant + ": " + v.text);
  if (!result.violations.empty()) outcome.failure = result.violations.front().invariant;
  outcome.counters = std::move(result.rare);
  outcome.counters["events"] += result.events;
  outcome.counters["virtual seconds"] += static_cast<int64_t>(result.virtual_seconds);
  outcome.about = result.plan;
  return outcome;
}

SeedReport run_and_tell(const Command& command, uint64_t seed) {
  if (!command.with.empty() &&
      !describe_cluster_seed({.seed = seed, .forced = feature_named(command.world)}).contains(command.with))
    return {.counters = {{kSkippedSeeds, 1}}};
  running_seed = seed;
  Outcome outcome = run(command, seed);
  SeedReport report{.counters = std::move(outcome.counters)};
  if (command.seeds == 1 || !outcome.violations.empty())
    std::printf("seed %llu trace %016llx %s\n", static_cast<unsigned long long>(seed),
                static_cast<unsigned long long>(outcome.trace_hash), outcome.about.c_str());
  for (const auto& violation : outcome.violations) std::printf("  %s\n", violation.c_str());
  if (outcome.violations.empty()) return report;
  report.fail(outcome.failure);
  std::printf("  replay: ./dev sim SEED=%llu%s\n", static_cast<unsigned long long>(seed),
              command.world == "cluster" ? "" : (" WORLD=" + command.world).c_str());
  std::fflush(stdout);
  return report;
}

SeedReport run_all(const Command& command) {
  const auto run_seed = [&](uint64_t seed) { return run_and_tell(command, seed); };
  if (command.time_limit) {
    std::printf("starting at seed %llu\n", static_cast<unsigned long long>(command.from));
    const auto end = std::chrono::steady_clock::now() + *command.time_limit;
    return run_seeds(command.from, command.seeds, command.jobs, run_seed,
                     [end] { return std::chrono::steady_clock::now() < end; });
  }
  if (command.jobs > 1) return run_seeds(command.from, command.seeds, command.jobs, run_seed);
  SeedReport all;
  for (uint64_t seed = command.from; seed < command.from + command.seeds; ++seed) {
    all.add(run_and_tell(command, seed));
    if (command.bug != 0 && all.failed > 0) break;  // found
  }
  return all;
}

// Prints the allowances and the pairs of features. Returns what fails the run, for its last line; empty if nothing does.
std::string check_long_run(const SeedReport& all, uint64_t seeds) {
  for (const std::string_view name : kAllowanceNames) {
    const std::string counter = std::string(kAllowancePrefix).append(name);
    const auto used = all.counters.find(counter);
    std::printf("%-44s %lld\n", counter.c_str(),
                used == all.counters.end() ? 0LL : static_cast<long long>(used->second));
  }
  std::string failures;
  const auto missed = seeds >= kSeedsOfLongRun ? never_reached(all.counters) : std::vector<std::string>();
  for (const std::string& name : missed) std::printf("never reached: %s\n", name.c_str());
  if (!missed.empty()) failures += ", " + std::to_string(missed.size()) + " rare paths never reached";
  const PairCoverage pairs = pair_coverage(all.counters);
  const auto unmet = static_cast<int>(pairs.never_met.size());
  for (const std::string& pair : pairs.never_met) std::printf("never met: %s\n", pair.c_str());
  std::printf("%d of %d permitted pairs met\n", pairs.permitted - unmet, pairs.permitted);
  if (unmet > 0) failures += ", " + std::to_string(unmet) + " pairs never met";
  return failures;
}

int check_history_file(const std::string& path) try {
  std::ifstream file(path);
  size_t events = 0, faults = 0;
  for (const NamedHistory& history : parse_histories(file)) {
    events += history.events.size();
    for (const HistoryFault& fault : check_history(history.events)) {
      std::printf("%s: %s: %s\n", history.name.c_str(), fault.reason.c_str(), fault.text.c_str());
      ++faults;
    }
  }
  if (events == 0) throw std::invalid_argument("the file is missing or has no events");
  std::printf("%zu events, %zu violations\n", events, faults);
  return faults > 0 ? 1 : 0;
} catch (const std::exception& error) {
  std::fprintf(stderr, "cannot check %s: %s\n", path.c_str(), error.what());
  return 2;
}

}  // namespace

int main(int argc, char** argv) {
  const Command command = parse(argc, argv);
  if (!command.valid)
    return std::fprintf(stderr,
                        "usage: ./dev sim [SEEDS=n | MINUTES=n] [FROM=s] [JOBS=n] [SEED=s] "
                        "[WORLD=cluster|start|node|search|scenario|sweep|damage|tiered|power|directories|"
                        "recovery|victim] "
                        "[WITH=text] [LOG=1] [TRACE=1] | HISTORY=file\n"),
           2;
  if (!command.history.empty()) return check_history_file(command.history);
#ifdef MOLDAU_PLANTED_BUGS
  moldau::planted_bug = static_cast<moldau::PlantedBug>(command.bug);
#else
  if (command.bug != 0) return std::fprintf(stderr, "BUG: this build has none planted\n"), 2;
#endif
  std::signal(SIGABRT, tell_seed);
  const auto began = std::chrono::steady_clock::now();
  const SeedReport all = run_all(command);
  const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  const unsigned long long first = command.from, seeds = command.time_limit ? all.seeds : command.seeds;
  const bool is_long = command.world == "cluster" && command.bug == 0 && command.with.empty() &&
                       (command.time_limit || seeds >= kSeedsOfLongRun);
  for (const auto& [name, count] : all.counters)
    if (!name.starts_with(kPairPrefix) && !(is_long && name.starts_with(kAllowancePrefix)))
      std::printf("%-44s %lld\n", name.c_str(), static_cast<long long>(count));
  std::string by_name;
  for (const auto& [name, count] : all.failures)
    by_name += (by_name.empty() ? " (" : ", ") + name + ": " + std::to_string(count);
  if (!by_name.empty()) by_name += ")";
  if (const auto skipped = all.counters.find(kSkippedSeeds); skipped != all.counters.end())
    by_name += ", " + std::to_string(skipped->second) + " skipped";
  const std::string missed = is_long ? check_long_run(all, seeds) : "";
  by_name += missed;
  if (command.time_limit)
    std::printf("seeds %llu to %llu; again: FROM=%llu SEEDS=%llu\n", first, first + seeds - 1, first, seeds);
  std::printf("%llu seeds, %llu failed%s, %.1f s\n", seeds, static_cast<unsigned long long>(all.failed),
              by_name.c_str(), seconds);
  return all.failed > 0 || !missed.empty() ? 1 : 0;
}
