#include "sim/whole/power_sweep.h"

#include "sim/power/power_outages.h"

namespace moldau::sim {
namespace {

ClusterPlan power_sweep_plan(uint64_t variant) {
  ClusterPlan plan{.peril = DiskPeril::kFlushed,
                   .eligible_leaders = true,
                   .quorum_acks = variant % 2 == 1,
                   .partitions = 2,
                   .producers = 1,
                   .tiny_limit_percent = 100};
  plan.topic_configs = {{"min.insync.replicas", "2"}, {"internal.segment.bytes", "3000"}};
  plan.outages = plan.directories = true;
  return plan;
}

}  // namespace

ClusterRunResult run_power_sweep(const ClusterRunOptions& options) {
  const uint64_t variant = options.seed / kSweepStride;
  return run_script({variant, options.print_log, options.print_trace}, power_sweep_plan(variant),
                    [&](ClusterWorld& cluster, const auto&) {
                      const auto nth = static_cast<int64_t>(options.seed % kSweepStride);
                      cluster.rare().met(kSweptCalls, run_swept_outage(cluster, nth));
                    });
}

}  // namespace moldau::sim
