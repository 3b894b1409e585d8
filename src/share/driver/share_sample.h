// What a scrape copies from the share partitions of one lane.
#pragma once
#include <vector>

#include "share/window.h"

namespace moldau::delivery {

struct WindowSample {
  SharePartitionKey key;
  int64_t oldest_age_ms = 0;
  int64_t acquired = 0;
  int64_t archiving = 0;
};

struct LaneSample {
  RecordCounts counts;
  int64_t state_failures = 0;
  std::vector<WindowSample> windows = {};
};

}  // namespace moldau::delivery
