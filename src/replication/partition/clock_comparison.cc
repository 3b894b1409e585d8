#include "replication/partition/clock_comparison.h"

#include <fmt/format.h>

#include "base/planted_bug.h"

namespace moldau {
namespace {

void warn_of_wrong_clock(const PartitionHost& host, const protocol::BrokerHeartbeatResponse& response) {
  const WallMs own = host.lane.clock().wall_ms();
  const int64_t ahead_ms = response.latest_clock_ms > 0 ? ms_between(response.latest_clock_ms, own) : 0;
  const int64_t behind_ms = response.earliest_clock_ms > 0 ? ms_between(own, response.earliest_clock_ms) : 0;
  if (std::max(ahead_ms, behind_ms) <= ComparedClock::kToleranceMs) return;
  host.logger.limited(io::Level::kWarn, "clock",
                      fmt::format("this node's clock is {} s {} those of all other nodes, so {} by theirs. "
                                  "Correct the clock that is wrong",
                                  std::max(ahead_ms, behind_ms) / 1000, ahead_ms > 0 ? "ahead of" : "behind",
                                  ahead_ms > 0 ? "records and offsets expire" : "records are stamped"));
}

}  // namespace

void await_clock_comparison(Partitions& partitions) {
  for (size_t i = 0; i < partitions.lanes(); ++i)
    partitions.lane(i).host()->compared_clock.await_comparison();
}

void compare_clocks(Partitions& partitions, const protocol::BrokerHeartbeatResponse& response) {
  for (size_t i = 0; i < partitions.lanes(); ++i) {
    PartitionHost& host = *partitions.lane(i).host();
    host.compared_clock.compare(host.lane.clock().now(), response.earliest_clock_ms,
                                is_planted(PlantedBug::kTrustsOwnClock) ? -1 : response.latest_clock_ms);
  }
  warn_of_wrong_clock(*partitions.lane(0).host(), response);
}

}  // namespace moldau
