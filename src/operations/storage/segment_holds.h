// Asks the leaders what keeps the oldest local segment of each partition.
#pragma once
#include <map>

#include "client/topics.h"

namespace moldau::client {

struct SegmentHolds {
  std::map<std::pair<std::string, int32_t>, std::string> by_partition;
  std::vector<std::string> warnings;  // one for each leader that has not told
};

SegmentHolds find_segment_holds(client::Cluster& cluster, const std::vector<client::TopicInfo>& topics);

}  // namespace moldau::client
