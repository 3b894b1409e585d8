#include "coordinator/share/driver/state_metrics.h"

namespace moldau::share_state {
namespace {

void write_state_metrics(metrics::PrometheusText& out, const metrics::Scrape& /*scrape*/,
                         std::span<const StateCounts> lanes) {
  const auto write = [&](std::string_view name, int64_t StateCounts::*value, std::string_view help) {
    int64_t sum = 0;
    for (const StateCounts& lane : lanes) sum += lane.*value;
    out.family(name, name.ends_with("_total") ? "counter" : "gauge", help);
    out.sample().value(sum);
  };
  write("moldau_share_state_partitions", &StateCounts::partitions,
        "share partitions whose state this broker coordinates");
  write("moldau_share_state_writes_total", &StateCounts::writes,
        "changes of share state that requests have made");
  write("moldau_share_state_fenced_total", &StateCounts::fenced,
        "requests with a stale leader epoch or state epoch");
  write("moldau_share_state_prunes_total", &StateCounts::prunes,
        "deletions of obsolete records from __share_group_state");
  write("moldau_share_state_retries_total", &StateCounts::client_retries,
        "repeated attempts to reach a share coordinator");
  write("moldau_share_state_timeouts_total", &StateCounts::client_timeouts,
        "calls that reached no share coordinator in time");
}

}  // namespace

void add_state_metrics(metrics::Registry& registry, Coordinator& coordinator) {
  registry.add_per_lane(
      registry.runtime().all_lanes(), [&coordinator](size_t lane) { return coordinator.counts()[lane]; },
      write_state_metrics);
}

}  // namespace moldau::share_state
