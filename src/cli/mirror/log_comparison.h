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
// Every record, with markers and aborted records. The two logs may have them in different batches.
Result<std::optional<std::string>> compare_all_records(const ComparedLogs& logs);
// The last committed record of each key. A tombstone equals no record.
Result<std::optional<std::string>> compare_last_values(const ComparedLogs& logs);

}  // namespace moldau::cli
