// Reads topics as a member of a consumer group.
//
//   1. An offset is committed only after the records before it were flushed to the output.
//   2. The member commits before it rejoins or leaves, so the next owner of a partition repeats no record.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "client/consumer/start_positions.h"

namespace moldau::client {

struct RecordSink {
  Reader::Each write;                            // false: enough records
  std::function<bool()> flush;                   // false: the output has failed
  std::function<void(const std::string&)> warn;  // a line for the user
  std::function<bool()> stop_requested;
};

// "orders:0,1 payments:2", as the command line names partitions.
std::string partitions_text(const std::set<TopicPartitionName>& partitions);

// Returns, after leaving the group, when the sink ends it or the range is read. `range.from` applies only to partitions
// without a committed offset.
Status consume_in_group(Cluster& cluster, const std::string& group, const std::vector<std::string>& topics,
                        const ReadRange& range, const RecordSink& sink);

}  // namespace moldau::client
