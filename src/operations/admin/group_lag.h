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

// A group in one partition.
struct PartitionLag {
  TopicPartitionName name;
  std::optional<int64_t> offset;                 // the committed one, or a share group's start offset
  std::optional<int64_t> lag;                    // unknown also beyond the end
  std::optional<int64_t> age_ms = std::nullopt;  // of the first unread record; 0 if there is none
  std::optional<int64_t> start = std::nullopt,
                         end = std::nullopt;  // of the log; the start only if the group is behind
  bool is_unreadable = false;                 // the coordinator could not read the offset

  // Records that were deleted before they were read.
  int64_t missed() const { return offset && start > offset ? *start - *offset : 0; }
  // "none", "before_start" or "beyond_end". Empty if the offset is within the log, or if that is unknown.
  std::string_view odd_position() const;
};

struct GroupLags {
  GroupLags() = default;
  // With the partitions that have an offset or a member.
  GroupLags(const GroupInfo& info, const GroupOffsets& offsets);

  std::string group;
  bool is_share = false;
  std::set<std::string> whole_topics;
  std::vector<PartitionLag> partitions;  // sorted
};
// Adds the other partitions of the whole topics, and sets the lags. Without an offset, a consumer group's lag is the whole log, and
// a share group's follows from its share.auto.offset.reset. A partition that is deleted, forbidden or offline keeps none.
void read_lags(BrokerRequests& brokers, std::span<GroupLags* const> groups, const LagWarner& warn);

// Sets the ages, with one request to each leader. Apache Kafka's brokers report none.
// A lag becomes 0 if it has no record to read, but only transaction markers, or aborted or compacted records.
void read_ages(BrokerRequests& brokers, std::span<PartitionLag* const> partitions, const LagWarner& warn);

// Both steps, for one group.
std::vector<PartitionLag> read_group_lags(BrokerRequests& brokers, const GroupInfo& group,
                                          const GroupOffsets& offsets, const LagWarner& warn);

// A group in all its partitions. Unknown figures are left out, so the result may be too low.
struct TotalLag {
  std::optional<int64_t> lag;     // never 0 while the lag of a partition is unknown
  std::optional<int64_t> age_ms;  // never 0 while the age of a lagging partition is unknown
  int64_t lagging_partitions = 0;
  const PartitionLag* oldest = nullptr;  // has that age, if it is above 0
};
TotalLag total_lag(std::span<const PartitionLag> partitions);

}  // namespace moldau::client
