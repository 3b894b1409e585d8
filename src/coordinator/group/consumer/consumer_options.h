// What the broker's configuration says about consumer groups (KIP-848). The defaults are Kafka's.
#pragma once
#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "coordinator/group/assignor/assignor.h"

namespace moldau::consumer {

// A broker's default, and the bounds of a group's own value.
struct BoundedMs {
  int32_t value;
  int32_t min;
  int32_t max;
};

struct Options {
  bool enabled = true;  // group.coordinator.rebalance.protocols has "consumer"
  BrokerId broker;      // whose dynamic configuration applies
  BoundedMs session_timeout{45000, 45000, 60000};
  BoundedMs heartbeat_interval{5000, 5000, 15000};
  BoundedMs assignment_interval{1000, 0, 15000};
  int32_t max_size = 2147483647;
  int32_t regex_refresh_interval_ms = 600000;
  bool upgrade = true;  // group.consumer.migration.policy
  bool downgrade = true;
  // Not empty. The first is the default.
  std::vector<const assignor::NamedAssignor*> assignors{&assignor::kUniform, &assignor::kRange};

  // Null if clients cannot choose it.
  const assignor::NamedAssignor* assignor_named(std::string_view name) const {
    for (const assignor::NamedAssignor* known : assignors)
      if (known->name == name) return known;
    return nullptr;
  }
};

}  // namespace moldau::consumer
