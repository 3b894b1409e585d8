// ReportedClocks: the wall clocks of the nodes, as the active controller has heard them. Pure.
#pragma once
#include <map>

#include "base/ids.h"
#include "base/time.h"

namespace moldau {

class ReportedClocks {
 public:
  static constexpr Duration kPatience = std::chrono::minutes(1);  // for the first reports of other nodes
  static constexpr Duration kMemory = std::chrono::minutes(10);

  explicit ReportedClocks(Instant since) : since_(since) {}

  void note(BrokerId node, Instant now, WallMs clock_ms);

  // As in the response to BrokerHeartbeat: -1 if there are too few clocks, 0 if they may still be reported. One is enough
  // for `latest`, which can only delay an expiry. `earliest` overrules a broker's timestamps, so it takes two.
  struct Range {
    WallMs earliest = -1, latest = -1;
    bool operator==(const Range&) const = default;
  };
  Range besides(BrokerId node, Instant now, bool has_other_brokers) const;

 private:
  struct Report {
    Instant at;
    WallMs clock_ms = 0;
  };

  Instant since_;
  std::map<BrokerId, Report> reports_;
};

}  // namespace moldau
