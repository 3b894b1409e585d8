// SlownessReports: puts a broker's lost time into its heartbeats, and sends them early when the controller may be about to judge
// this broker or one of its leaders. Owner: the control lane.
#pragma once
#include <functional>

#include "io/lifetime.h"
#include "io/runtime.h"
#include "protocol/messages/broker_heartbeat.h"
#include "replication/driver/silent_leaders.h"
#include "replication/partition/partitions.h"

namespace moldau::io {
class LostTimeWatch;
}

namespace moldau::server {

class SlownessReports {
 public:
  // Before the first partition is added.
  SlownessReports(io::Runtime& runtime, Partitions& partitions, SilentLeaders& leaders,
                  std::function<void()> heartbeat_soon);

  void set_threshold(Duration threshold);
  void add_to(protocol::BrokerHeartbeatRequest& heartbeat);

 private:
  void on_tick();

  io::Lane& lane_;
  io::LostTimeWatch* watch_;  // null: the runtime cannot see stalls
  SilentLeaders& leaders_;
  std::function<void()> heartbeat_soon_;
  Instant reported_at_ =
      Instant::max();  // the maximum: it waits for the next heartbeat to a Moldau controller
  int64_t reported_stalls_ = 0;
  io::Lifetime lifetime_;
};

}  // namespace moldau::server
