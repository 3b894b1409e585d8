// Compares the records of one partition in two clusters.
#pragma once
#include "cli/mirror/cluster_facts.h"

namespace moldau::cli {

struct ComparedLogs {
  Cluster& source;
  Cluster& local;
  TopicPartitionName name;
  BrokerId source_leader, local_leader;  // to try first
  int64_t from = 0, to = 0;              // offsets that both logs cover
};

// Both return the first difference.
// Every batch, with markers and aborted records.
Result<std::optional<std::string>> compare_all_batches(const ComparedLogs& logs);
// The last committed record of each key. A tombstone equals no record.
Result<std::optional<std::string>> compare_last_values(const ComparedLogs& logs);

}  // namespace moldau::cli
