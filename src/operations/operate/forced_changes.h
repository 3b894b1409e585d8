// Changes that a test forces on a cluster.
#pragma once
#include "client/groups.h"

namespace moldau::client {

// Of a group of any kind. The coordinator treats a member that has left like one that has expired.
Status remove_member(Cluster& cluster, const GroupInfo& group, const std::string& member);
// Succeeds also if the election fails. Metadata shows the result.
Status ask_for_preferred_leader(Cluster& cluster, const std::string& topic, int32_t partition);

}  // namespace moldau::client
