// StallReports: the time that each broker has lately lost in stalls, and whether that is far more than the others have lost
// (docs/internals/degraded-brokers.md). Pure.
//
// Invariants
//   AgainAndAgain  one stall, or one burst of them, makes no broker slow
//   SameTime       a broker's stalls count against it only once the others have reported on that time
//   SameWork       it is compared only with brokers that have appended for at least half as long
#pragma once
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "protocol/messages/broker_heartbeat.h"

namespace moldau {

class StallReports {
 public:
  void add(const protocol::BrokerHeartbeatRequest& heartbeat, Instant now);

  // Both follow the broker's own heartbeat.
  std::string why_slow(BrokerId id) const;  // empty: it is not
  bool are_others_as_slow(BrokerId id) const;

 private:
  struct Totals {
    Instant at;
    int64_t watched_ms = 0, stalls = 0, paused_ms = 0, append_ms = 0, sync_ms = 0;

    int64_t lost_ms() const { return paused_ms + append_ms + sync_ms; }
    Totals since(const Totals& earlier) const;
  };
  struct Broker {
    int64_t epoch = -1;
    std::deque<Totals> reports;  // of the window, the oldest first; never empty

    const Totals& as_of(Instant when) const;
    Totals lately() const { return reports.back().since(reports.front()); }
    bool keeps_stalling() const;
  };
  struct Peer {
    int64_t lost_ms = 0;
    bool is_far_better = false, keeps_stalling = false;
  };
  std::vector<Peer> peers_of(BrokerId id) const;

  std::map<BrokerId, Broker> brokers_;
};

}  // namespace moldau
