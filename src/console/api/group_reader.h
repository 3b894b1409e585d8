// Reads one group from its coordinator. Creates nothing, and waits only for the cluster's short timeout.
#pragma once
#include <map>
#include <string>

#include "client/groups.h"
#include "console/api/broker_requests.h"
#include "console/api/call.h"

namespace moldau::console {

// Words an error code of a request about the group.
std::unexpected<Error> group_failure(const std::string& id, ErrorCode code);

// Unlike Cluster::coordinator(), it makes one attempt. GROUP_ID_NOT_FOUND if the cluster has never had a group.
Result<BrokerId> find_group_coordinator(const Call& call, const std::string& id);

// Waits for a coordinator that moves or loads. GROUP_ID_NOT_FOUND if there is no such group.
// Without the right to describe all topics of a group that is not classic, the result has no members, and a warning.
Result<client::GroupInfo> read_existing_group(const Call& call, BrokerRequests& brokers,
                                              const std::string& id, Warnings& warnings);

// Those of the topics that the user may describe.
Result<client::GroupOffsets> read_group_offsets(BrokerRequests& brokers, const client::GroupInfo& group);

}  // namespace moldau::console
