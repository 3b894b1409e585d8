// What the broker's configuration says about streams groups (KIP-1071). The defaults are Kafka's.
#pragma once
#include <string>

#include "coordinator/group/membership/group_timing.h"

namespace moldau::streams {

struct Options : membership::GroupTiming {
  bool enabled = true;  // group.coordinator.rebalance.protocols has "streams"
  int32_t max_size = 2147483647;
  int32_t initial_delay_ms = 3000;
  int32_t standby_replicas = 0;
  int32_t max_standby_replicas = 2;
  int32_t task_offset_interval_ms = 60000;
  int32_t min_task_offset_interval_ms = 15000;
  int64_t acceptable_recovery_lag = 10000;
  std::string rack_tags;  // separated by commas
};

}  // namespace moldau::streams
