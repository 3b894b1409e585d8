#include "operations/admin/coordinator_lists.h"

#include <algorithm>

#include "operations/admin/transaction_requests.h"
#include "protocol/messages/describe_transactions.h"
#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/list_transactions.h"

namespace moldau::client {
namespace {

template <class Request>
auto list_at(BrokerRequests& brokers, const std::set<BrokerId>& coordinators, const Request& request,
             auto& errors) {
  std::map<BrokerId, Request> requests;
  for (const BrokerId id : coordinators) requests.emplace(id, request);
  auto replies = brokers.send(std::move(requests));
  for (const auto& [id, reply] : replies)
    if (reply->error_code != 0) errors.emplace(id, ErrorCode{reply->error_code});
  return replies;
}

}  // namespace

Result<FoundCoordinator> find_coordinator_once(Cluster& cluster, const std::string& group) {
  protocol::FindCoordinatorRequest request;
  request.key = group;
  TRY_ASSIGN(const auto reply, cluster.ask(request, {0, 3}));  // the versions with a single key
  if (reply->error_code != 0) return FoundCoordinator{ErrorCode{reply->error_code}};
  TRY(cluster.metadata({}));  // for the coordinator's address
  return FoundCoordinator{ErrorCode::kNone, BrokerId(reply->node_id)};
}

Result<Reply<protocol::DescribeGroupsResponse>> describe_rebalances(Cluster& cluster, BrokerId coordinator,
                                                                    const std::string& group) {
  return cluster.ask_broker(coordinator,
                            protocol::DescribeGroupsRequest{.groups = {group}, .report_rebalances = true},
                            cluster.short_timeout(), {5, protocol::DescribeGroupsRequest::kVersions.last});
}

CoordinatorList<ListedGroup> list_groups_at(BrokerRequests& brokers, const std::set<BrokerId>& coordinators) {
  CoordinatorList<ListedGroup> list;
  for (const auto& [broker, reply] :
       list_at(brokers, coordinators, protocol::ListGroupsRequest{}, list.errors))
    add_listed_groups(reply.message, broker, list.entries);
  std::ranges::sort(list.entries, {}, &ListedGroup::name);
  // While a coordinator moves, two brokers can list a group.
  const auto repeated = std::ranges::unique(list.entries, {}, &ListedGroup::name);
  list.entries.erase(repeated.begin(), repeated.end());
  return list;
}

CoordinatorList<TransactionDescription> list_running_transactions(BrokerRequests& brokers,
                                                                  const std::set<BrokerId>& coordinators,
                                                                  size_t limit) {
  CoordinatorList<TransactionDescription> list;
  const protocol::ListTransactionsRequest filter{
      .state_filters = {"Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"}};
  const auto listed = list_at(brokers, coordinators, filter, list.errors);
  std::map<BrokerId, protocol::DescribeTransactionsRequest> requests;
  for (const auto& [broker, reply] : listed) {
    for (const auto& transaction : reply->transaction_states) {
      auto& ids = requests[broker].transactional_ids;
      if (ids.size() < limit)
        ids.push_back(transaction.transactional_id);
      else
        ++list.left_out;
    }
  }
  for (const auto& [broker, reply] : brokers.send(std::move(requests))) {
    for (auto& transaction : read_transactions(reply.message, broker)) {
      if (transaction && transaction->is_running())  // it may have ended since it was listed
        list.entries.push_back(std::move(*transaction));
      else if (!transaction && is_retriable(transaction.error().code))
        list.errors.emplace(broker, transaction.error().code);
    }
  }
  return list;
}

}  // namespace moldau::client
