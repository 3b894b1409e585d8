// What a point of a backup must hold.
//
//   whole points        all its objects are there, and have the batches that the cluster has committed at those offsets
//   whole transactions  at an atomic point, a transaction has both its records and its position, or none of them
//   skipped input       a position's transaction has its records in the point, unless that says that it is behind
#pragma once
#include <set>

#include "backup/store/chunk_reader.h"
#include "sim/cluster/cluster_world.h"
#include "sim/history/transaction_ledger.h"

namespace moldau::sim {

// One partition of kTransactionTopic.
struct SavedTransactions {
  std::set<TransactionNumber> written, committed;
};

// Reports the violations, and returns the partitions of kTransactionTopic. The bucket must not fail.
std::vector<SavedTransactions> check_point(ClusterWorld& cluster, backup::Bucket& bucket,
                                           const backup::Point& point);

TransactionNumber transaction_of(const RecordView& record);

}  // namespace moldau::sim
