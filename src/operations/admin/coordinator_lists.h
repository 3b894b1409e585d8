// What the coordinators of groups and transactions keep, for callers that cannot wait. Each function makes one attempt, which
// waits for the cluster's short timeout.
#pragma once
#include "client/groups.h"
#include "operations/admin/broker_requests.h"
#include "operations/admin/hanging.h"

namespace moldau::client {

struct FoundCoordinator {
  ErrorCode error = ErrorCode::kNone;
  BrokerId broker = kNoBroker;
};
Result<FoundCoordinator> find_coordinator_once(Cluster& cluster, const std::string& group);
Result<Reply<protocol::DescribeGroupsResponse>> describe_rebalances(Cluster& cluster, BrokerId coordinator,
                                                                    const std::string& group);

template <class T>
struct CoordinatorList {
  std::vector<T> entries;
  std::set<std::pair<BrokerId, ErrorCode>> errors;  // of coordinators whose entries may be missing
  size_t left_out = 0;
};
// By name.
CoordinatorList<ListedGroup> list_groups_at(BrokerRequests& brokers, const std::set<BrokerId>& coordinators);
// At most `limit` of each coordinator.
CoordinatorList<TransactionDescription> list_running_transactions(BrokerRequests& brokers,
                                                                  const std::set<BrokerId>& coordinators,
                                                                  size_t limit);

}  // namespace moldau::client
