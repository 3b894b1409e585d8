// Compares the records of one partition in two clusters.
#pragma once
#include "cli/mirror/log_fetcher.h"

namespace moldau::cli {

struct ComparedLogs {
  LogFetcher& source;
  LogFetcher& local;
  size_t index;  // of the read, which has the same offsets in both
};

// Both return the first difference.
// Every record, with markers and aborted records. The two logs may have them in different batches.
Result<std::optional<std::string>> compare_all_records(const ComparedLogs& logs);
// The last committed record of each key, for reads with `read_committed`. A tombstone equals no record.
Result<std::optional<std::string>> compare_last_values(const ComparedLogs& logs);

}  // namespace moldau::cli
