// DescribeCluster for a controller listener. It is the only request whose response has the controller's cluster id.
#pragma once
#include <utility>

#include "ports/peer.h"
#include "protocol/messages/describe_cluster.h"

namespace moldau {

inline void describe_controllers_cluster(ports::Peer& controller, Duration timeout,
                                         ports::OnReply<protocol::DescribeClusterRequest> done) {
  constexpr int8_t kControllerEndpoints = 2;  // the field exists from version 1 on
  ports::Kept<protocol::DescribeClusterRequest> request;
  request.message.endpoint_type = kControllerEndpoints;
  ports::ask<protocol::DescribeClusterRequest>(controller, std::move(request), timeout, std::move(done),
                                               {1, protocol::DescribeClusterRequest::kVersions.last});
}

}  // namespace moldau
