// How far groups are behind: in offsets, and as the age of the oldest unread record.
// Whatever cannot be read in one attempt is left out, with a warning. The caller warns of BrokerRequests::unresponsive().
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "client/groups.h"
#include "operations/admin/broker_requests.h"

namespace moldau::client {

// Gets a whole sentence, perhaps repeatedly.
using LagWarner = std::function<void(std::string)>;

inline constexpr const char* kShareOffsetsMissing =
    "Some share partitions are not available, so their lag is missing.";

// High watermarks by topic and partition.
using EndOffsets = std::map<std::string, std::map<int32_t, std::optional<int64_t>>, std::less<>>;
// Fills in the partitions that `ends` names. One that is deleted, forbidden or offline stays without a value.
void read_end_offsets(BrokerRequests& brokers, EndOffsets& ends, const LagWarner& warn);

// A group in one partition.
struct PartitionLag {
  TopicPartitionName name;
  std::optional<int64_t> offset;  // the committed one, or a share group's start offset
  std::optional<int64_t> lag;
  std::optional<int64_t> age_ms = std::nullopt;  // of the first unread record; 0 if there is none
};

// Sets the ages, with one request to each leader. Apache Kafka's brokers report none.
void read_ages(BrokerRequests& brokers, std::span<PartitionLag* const> partitions, const LagWarner& warn);
void read_ages(BrokerRequests& brokers, std::span<PartitionLag> partitions, const LagWarner& warn);

// A group in all its partitions. Unknown figures are left out, so the result may be too low.
struct TotalLag {
  std::optional<int64_t> lag;
  std::optional<int64_t> age_ms;  // never 0 while the age of a lagging partition is unknown
  int64_t lagging_partitions = 0;
  const PartitionLag* oldest = nullptr;  // has that age, if it is above 0
};
TotalLag total_lag(std::span<const PartitionLag> partitions);

}  // namespace moldau::client
