#include "coordinator/transaction/owner_search.h"

#include <algorithm>
#include <string>

namespace moldau {

std::vector<int32_t> owned_transactions(const TransactionShard& shard,
                                        const protocol::ListTransactionsRequest& request) {
  std::multimap<ProducerId, const TransactionMetadata*> running;
  for (const auto& [id, metadata] : shard.ids())
    if (metadata.state == TransactionState::kOngoing || metadata.is_ending())
      running.emplace(metadata.producer.id, &metadata);
  std::vector<int32_t> owned;
  for (size_t i = 0; i < request.idle_transactions.size(); ++i) {
    const auto& idle = request.idle_transactions[i];
    const auto [first, end] = running.equal_range(ProducerId(idle.producer_id));
    if (std::any_of(first, end, [&](const auto& each) {
          return each.second->has({std::string(idle.topic), idle.partition_index});
        }))
      owned.push_back(static_cast<int32_t>(i));
  }
  return owned;
}

void OwnerSearch::on_response(const protocol::ListTransactionsResponse& response) {
  for (const auto& coordinator : response.coordinators) {
    owned_.insert(coordinator.owned.begin(), coordinator.owned.end());
    const auto awaited = awaited_.find(PartitionId(coordinator.partition_index));
    if (awaited != awaited_.end() && awaited->second.value == coordinator.coordinator_epoch)
      awaited_.erase(awaited);
  }
}

}  // namespace moldau
