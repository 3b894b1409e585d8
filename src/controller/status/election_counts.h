// Leader elections since this node became the active controller.
#pragma once
#include <cstdint>

namespace moldau::metrics {

struct ElectionCounts {
  int64_t clean = 0, unclean = 0;  // from log ends
  int64_t all_unclean = 0;         // from log ends or not
};

}  // namespace moldau::metrics
