// Evens out replicas and preferred leaders over brokers, by count, with few moves.
//
// For the result:
//   1. Each partition keeps its replication factor, and spans as many racks as it can. Brokers without a rack share one.
//   2. No single move that keeps (1) takes a replica to a broker with at least two fewer. So brokers of one rack differ by at
//      most one replica, unless pinned partitions prevent that.
//   3. With a single rack, no plan reaches (2) with fewer copied replicas.
//   4. Preferred leaders are as even as the replica sets allow. They change by reordering, which copies nothing.
//   5. A partition with a replica outside `racks` (a placeholder, a fenced broker) is pinned: it counts but does not change.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace moldau {

using BrokerRacks = std::map<int32_t, std::string>;  // the brokers to balance over

struct BalancedPartition {
  size_t topic = 0;  // any number that identifies the topic: a broker gives up the same share of each
  std::vector<int32_t> replicas;
  bool operator==(const BalancedPartition&) const = default;
};

bool is_pinned(const BalancedPartition& partition, const BrokerRacks& racks);

// Returns the partitions in the same order, with their new replicas.
std::vector<BalancedPartition> balance(std::vector<BalancedPartition> partitions, const BrokerRacks& racks);

// Like balance(), but replicas move only to `receivers`, and each keeps its position. `partitions` may be a sample:
// `counts` has the number of all replicas of each broker in `racks`.
std::vector<BalancedPartition> balance_toward(std::vector<BalancedPartition> partitions,
                                              const BrokerRacks& racks, std::map<int32_t, int64_t> counts,
                                              const std::set<int32_t>& receivers);

}  // namespace moldau
