#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <numeric>

#include "coordinator/group/assignor/assignor.h"

namespace moldau::assignor {

std::vector<Assignment> assign_range(const Group& group) {
  struct Remaining {
    int32_t subscribers = 0;
    int32_t next_partition = 0;
  };
  absl::flat_hash_map<Uuid, Remaining> topics;
  for (const Member& member : group.members)
    for (const Topic& topic : group.subscriptions[member.subscription]) ++topics[topic.id].subscribers;

  // Static members come first, by instance id, so that they keep their ranges when they restart.
  std::vector<size_t> order(group.members.size());
  std::iota(order.begin(), order.end(), size_t{0});
  std::ranges::sort(order, {}, [&](size_t i) {
    const Member& member = group.members[i];
    return std::pair(!member.instance_id, member.instance_id.value_or(member.id));
  });

  std::vector<Assignment> out(group.members.size());
  for (const size_t i : order) {
    for (const Topic& topic : group.subscriptions[group.members[i].subscription]) {
      Remaining& remaining = topics[topic.id];
      const int32_t partitions = topic.partitions - remaining.next_partition;
      const int32_t count =
          partitions / remaining.subscribers + (partitions % remaining.subscribers > 0 ? 1 : 0);
      --remaining.subscribers;
      for (int32_t n = 0; n < count; ++n)
        out[i].push_back({topic.id, PartitionId(remaining.next_partition++)});
    }
    std::ranges::sort(out[i]);
  }
  return out;
}

}  // namespace moldau::assignor
