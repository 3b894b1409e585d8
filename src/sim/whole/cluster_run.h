// One simulated run of a whole cluster. First the safety phase: clients work while anything may fail. Then the liveness phase:
// a healthy core, a majority of the controllers and for each partition a replica that is in sync, is well from then on, the
// faults of the others stay: the clients must get on. In the end all heals, and what was promised must be there. A function of
// its seed.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/cluster/features.h"
#include "sim/invariants/invariant_report.h"

namespace moldau::sim {

struct ClusterRunOptions {
  uint64_t seed = 1;
  bool print_log = false;                        // the nodes' log lines, to stdout
  bool print_trace = false;                      // every event
  std::optional<Feature> forced = std::nullopt;  // run_cluster() always draws it
};

struct ClusterRunResult {
  uint64_t trace_hash = 0;
  int64_t events = 0;
  double virtual_seconds = 0;
  std::vector<Violation> violations;  // empty: all is well
  std::map<std::string, int64_t, std::less<>> rare;
  std::string plan;
};

ClusterRunResult run_cluster(const ClusterRunOptions& options);
// ClusterRunResult::plan of that seed, without running it.
std::string describe_cluster_seed(const ClusterRunOptions& options);

class ClusterProducer;
class ClusterWorld;
using ClusterScript =
    std::function<void(ClusterWorld&, const std::vector<std::shared_ptr<ClusterProducer>>&)>;

// The same run with a given plan, and with `script` in place of the safety and the liveness phase, unless it is null.
ClusterRunResult run_script(const ClusterRunOptions& options, const ClusterPlan& plan,
                            const ClusterScript& script);

}  // namespace moldau::sim
