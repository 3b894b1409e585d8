// Offsets from the leaders that the caller's metadata names, for one that cannot wait.
#pragma once
#include "client/topics.h"

namespace moldau::client {

// Looks up one timestamp in partitions of one topic, with one request to each leader and no retry. Skips the leaders in
// `unresponsive`, and adds those that do not respond within `wait`. The results are in the order of `partitions`.
struct LeaderQuery {
  std::string_view topic;
  int64_t timestamp = kLatest;
  bool read_committed = false;
  Duration wait = std::chrono::seconds(1);
};
std::vector<FoundOffset> leader_offsets(Cluster& cluster, const LeaderQuery& query,
                                        std::span<const PartitionInfo* const> partitions,
                                        std::set<BrokerId>& unresponsive);

}  // namespace moldau::client
