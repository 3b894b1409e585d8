// GroupSample: a copy of what /metrics reports about one group.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"

namespace moldau {

class GroupShard;
namespace share_group {
struct StatePartitions;
}

struct GroupSample {
  struct Committed {
    PartitionId partition;
    Offset offset;  // where reading goes on; negative if a share group's start offset could not be read
    int32_t finished = 0;      // a share group's finished records from that offset on; negative: unknown
    bool has_position = true;  // false: the group is to read the partition, but has no offset there
    int64_t missed = 0;        // by so much the log's start is beyond the group's own offset
  };
  struct Topic {
    std::string name;
    Uuid id;                         // zero if no record has it
    std::vector<Committed> offsets;  // by partition
    bool is_read_whole = false;      // also in the partitions without an offset
  };
  struct Streams {
    std::string_view state;  // a string literal
    int64_t active_tasks = 0, standby_tasks = 0;
  };
  std::string id;
  int64_t members = 0;
  std::vector<Topic> topics;
  // Only a share group has this. Its topics are filled in later, from the share coordinators.
  std::shared_ptr<const share_group::StatePartitions> share = nullptr;
  std::optional<Streams> streams = std::nullopt;
  std::string_view type{}, state{};  // string literals
};

struct GroupSamples {
  std::vector<GroupSample> groups;
  std::optional<std::string> next;  // the group to continue with
};

// Copies whole groups, beginning at `from`, until it has `max_items` groups and offsets.
GroupSamples sample_groups(const GroupShard& shard, std::string_view from, size_t max_items);

}  // namespace moldau
