// Gives the ComparedClock of each lane what the controller knows of the other nodes' clocks. For the control lane.
#pragma once
#include "protocol/messages/broker_heartbeat.h"
#include "replication/partition/partitions.h"

namespace moldau {

void await_clock_comparison(Partitions& partitions);
// Warns while this node's clock is not used.
void compare_clocks(Partitions& partitions, const protocol::BrokerHeartbeatResponse& response);

}  // namespace moldau
