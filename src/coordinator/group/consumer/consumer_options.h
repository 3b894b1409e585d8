// What the broker's configuration says about consumer groups (KIP-848). The defaults are Kafka's.
#pragma once
#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "coordinator/group/assignor/assignor.h"
#include "coordinator/group/membership/group_timing.h"

namespace moldau::consumer {

struct Options : membership::GroupTiming {
  bool enabled = true;  // group.coordinator.rebalance.protocols has "consumer"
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
