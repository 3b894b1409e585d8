// Reads the current state of a cluster without trusting a broker that may be cut off.
//
// All brokers are sent DescribeQuorum, which they forward to the active controller. Further requests show who follows that
// controller (admin/health/quorum_view.h). Metadata is then read from a broker that does. A silent node costs a quarter of the cluster's
// timeout at each of these steps.
#pragma once
#include <set>

#include "admin/health/cluster_state.h"
#include "client/cluster.h"

namespace moldau::client {

struct QuorumSurvey {
  health::QuorumView view;       // confirmed
  std::set<int32_t> responding;  // brokers that returned a response of the active controller
};

// NOT_CONTROLLER: a broker responds, but no active controller is confirmed. Other errors: a broker is not reached.
Result<QuorumSurvey> survey_quorum(Cluster& cluster);
Result<health::ClusterState> survey_cluster(Cluster& cluster);

}  // namespace moldau::client
