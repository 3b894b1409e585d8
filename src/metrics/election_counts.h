// Elections from log ends since this node became the active controller.
#pragma once
#include <cstdint>

namespace moldau::metrics {

struct ElectionCounts {
  int64_t clean = 0, unclean = 0;
};

}  // namespace moldau::metrics
