// What the broker's configuration says about the membership of share groups. The defaults are Kafka's.
#pragma once
#include "coordinator/group/membership/group_timing.h"

namespace moldau::share_group {

struct Options : membership::GroupTiming {
  int32_t max_size = 200;
  int32_t initialize_retry_interval_ms = 30000;
};

}  // namespace moldau::share_group
