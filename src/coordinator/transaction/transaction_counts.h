// What the transaction coordinator counts on one lane.
#pragma once
#include <cstdint>

namespace moldau::metrics {

struct TransactionCounts {
  // Of the shards that are loaded now.
  int64_t transactional_ids = 0;
  int64_t open = 0;
  int64_t ending = 0;  // decided, but some markers are not acknowledged yet
  // Since the process started.
  int64_t committed = 0;
  int64_t aborted = 0;
  int64_t timed_out = 0;  // these count as aborted too
  int64_t marker_retries = 0;
  int64_t verification_failures = 0;
};

}  // namespace moldau::metrics
