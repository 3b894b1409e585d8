#include "controller/liveness/reported_clocks.h"

#include <algorithm>

namespace moldau {

void ReportedClocks::note(BrokerId node, Instant now, WallMs clock_ms) {
  if (clock_ms > 0) reports_[node] = {now, clock_ms};
}

ReportedClocks::Range ReportedClocks::besides(BrokerId node, Instant now, bool has_other_brokers) const {
  Range range;
  int clocks = 0;
  for (const auto& [id, report] : reports_) {
    if (id == node || now - report.at > kMemory) continue;
    ++clocks;
    const WallMs clock_ms = wall_after(report.clock_ms, to_ms(now - report.at));
    range = {range.earliest < 0 ? clock_ms : std::min(range.earliest, clock_ms),
             std::max(range.latest, clock_ms)};
  }
  const WallMs too_few = has_other_brokers && now - since_ < kPatience ? 0 : -1;
  return {clocks > 1 ? range.earliest : too_few, clocks > 0 ? range.latest : too_few};
}

}  // namespace moldau
