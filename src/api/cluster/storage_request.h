// DescribeCluster with Moldau's field `storage`: lists damage, starts a scrub or skips offsets. On both kinds of listener.
#pragma once
#include "api/services.h"
#include "protocol/messages/describe_cluster.h"

namespace moldau::api {

void handle_storage_request(Services& services, Call call, const protocol::DescribeClusterRequest& request);

}  // namespace moldau::api
