// Finds the active controller, and its admin port, through any broker.
#pragma once
#include <string>
#include <vector>

#include "client/cluster.h"

namespace moldau::client {

struct ActiveController {
  int32_t id = -1;
  int32_t epoch = -1;
  int64_t log_end_offset = -1, committed_end_offset = -1;
  std::string controller_host;  // of its controller listener; empty if unknown
};

// Only the quorum's leader responds to DescribeQuorum, so the result names a node that was running during the call.
// Waits for an election for up to the cluster's timeout.
Result<ActiveController> find_active_controller(Cluster& cluster);

struct AdminPort {
  std::string setting;                   // the node's moldau.admin.listener; empty if unset or unknown
  std::vector<io::Endpoint> candidates;  // where it may be reached from here
};

// A broker reports its setting. For a node that is only a controller, the default port is assumed.
AdminPort find_admin_port(Cluster& cluster, const ActiveController& controller);

}  // namespace moldau::client
