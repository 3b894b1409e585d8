// GroupSample: a copy of what /metrics reports about one group.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"

namespace moldau {

class GroupShard;

struct GroupSample {
  struct Committed {
    PartitionId partition;
    Offset offset;  // not negative
  };
  struct Topic {
    std::string name;
    Uuid id;  // zero if no record has it
    std::vector<Committed> offsets;
  };
  std::string id;
  int64_t members = 0;
  std::vector<Topic> topics;
};

struct GroupSamples {
  std::vector<GroupSample> groups;
  std::optional<std::string> next;  // the group to continue with
};

// Copies whole groups, beginning at `from`, until it has `max_items` groups and offsets.
GroupSamples sample_groups(const GroupShard& shard, std::string_view from, size_t max_items);

}  // namespace moldau
