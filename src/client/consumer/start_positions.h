// Where `moldau consume` starts to read each partition, and where it stops.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>

#include "client/reader.h"

namespace moldau::client {

struct StartPoint {
  enum class Kind : uint8_t { kEarliest, kLatest, kOffset, kBeforeEnd, kTime };
  Kind kind = Kind::kEarliest;
  int64_t number = 0;  // the offset, a negative count for kBeforeEnd, or the time
};

struct ReadRange {
  StartPoint from;
  bool stop_at_end = false;  // at the present end of each partition
  ReaderOptions reader;
  std::optional<StartPoint> until{};  // with stop_at_end: an earlier end, before this offset or time
};

using Positions = std::map<TopicPartitionName, Reader::Position>;

// A partition that has an entry in `committed` starts there.
Result<Positions> start_positions(Cluster& cluster, const std::set<TopicPartitionName>& partitions,
                                  const ReadRange& range,
                                  const std::map<TopicPartitionName, int64_t>& committed,
                                  const std::function<void(const std::string&)>& warn);

}  // namespace moldau::client
