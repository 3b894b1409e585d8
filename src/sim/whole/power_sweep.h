// One short run of a whole cluster, repeated with an outage at each of its disk calls. See docs/internals/simulation.md.
#pragma once
#include "sim/whole/cluster_run.h"

namespace moldau::sim {

// WORLD=sweep: seed / kSweepStride chooses a short run. The power fails at one more moment: before the disk call with the number
// seed % kSweepStride, among all nodes' calls that change a data directory. Number 0 adds no outage, and counts them as kSweptCalls.
inline constexpr uint64_t kSweepStride = 10'000;
inline constexpr const char* kSweptCalls = "power: disk calls";
ClusterRunResult run_power_sweep(const ClusterRunOptions& options);

}  // namespace moldau::sim
