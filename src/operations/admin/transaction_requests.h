// Lists, describes and aborts transactions. Each function finds the right brokers, and retries while leaders or coordinators move.
#pragma once
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "client/cluster.h"
#include "operations/admin/hanging.h"

namespace moldau::protocol {
struct DescribeTransactionsResponse;
}  // namespace moldau::protocol

namespace moldau::client {

struct TransactionFilter {
  std::vector<std::string> states;
  std::vector<int64_t> producer_ids;
  int64_t min_duration_ms = -1;  // negative: no filter
  std::string id_pattern;        // an RE2 expression for the whole transactional id; empty: no filter
};

struct ListedTransaction {
  std::string transactional_id, state;
  BrokerId coordinator = kNoBroker;
  int64_t producer_id = -1;
};

// From all brokers, sorted by id. The list is complete only if `failures` stays empty.
Result<std::vector<ListedTransaction>> list_transactions(Cluster& cluster, const TransactionFilter& filter,
                                                         std::vector<Error>& failures);

// TRANSACTIONAL_ID_NOT_FOUND if the coordinator does not know the id.
Result<TransactionDescription> describe_transaction(Cluster& cluster, const std::string& transactional_id);

// One result for each transactional id of the response.
std::vector<Result<TransactionDescription>> read_transactions(
    const protocol::DescribeTransactionsResponse& response, BrokerId coordinator);

// What the coordinators know about the producers of `open`. Fails unless every coordinator responds.
Result<TransactionsByProducer> describe_producers_transactions(Cluster& cluster,
                                                               std::span<const OpenTransaction> open);

// As the leaders report them, or else `replica`. Sorted by partition and start offset.
Result<std::vector<OpenTransaction>> find_open_transactions(Cluster& cluster,
                                                            const std::set<TopicPartitionName>& partitions,
                                                            std::optional<BrokerId> replica);

// Returns when the marker is replicated.
Status write_abort_marker(Cluster& cluster, const OpenTransaction& open);

std::string partition_text(const TopicPartitionName& partition);  // orders-3

}  // namespace moldau::client
