// OwnerSearch: finds out which of some open transactions no coordinator will end. A partition knows only the producer id, so it takes
// a response for every partition of __transaction_state. Pure.
//
// Invariants
//   SilenceIsUnknown  nothing is hanging until each coordinator has responded in its current epoch
#pragma once
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "coordinator/transaction/transaction_shard.h"
#include "protocol/messages/list_transactions.h"

namespace moldau {

// The indexes of the request's idle transactions that will get a marker from this shard.
std::vector<int32_t> owned_transactions(const TransactionShard& shard,
                                        const protocol::ListTransactionsRequest& request);

class OwnerSearch {
 public:
  explicit OwnerSearch(std::map<PartitionId, LeaderEpoch> coordinators) : awaited_(std::move(coordinators)) {}

  void on_response(const protocol::ListTransactionsResponse& response);
  bool is_hanging(size_t index) const {
    return awaited_.empty() && !owned_.contains(static_cast<int32_t>(index));
  }

 private:
  std::map<PartitionId, LeaderEpoch> awaited_;
  std::set<int32_t> owned_;
};

}  // namespace moldau
