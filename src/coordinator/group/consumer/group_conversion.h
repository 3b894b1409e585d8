// Live conversion of a group with members between the classic and the consumer protocol (KIP-848).
#pragma once
#include <optional>
#include <span>

#include "coordinator/group/classic/classic_group.h"
#include "coordinator/group/consumer/cluster_view.h"
#include "coordinator/group/consumer/group_draft.h"

namespace moldau {

// Fills the draft of a new consumer group with the classic group's members and their partitions. The generation becomes the epoch.
// Error: GROUP_ID_NOT_FOUND with the reason, as in Kafka.
Status upgrade_group(const ClassicGroup& classic, consumer::ClusterView& cluster,
                     consumer::GroupDraft& draft);

// The rebalance after a downgrade is not stored. If members left, the classic group's record has a member with this id in their
// place. The shard removes it from memory at once. A later coordinator finds it, sees its session end, and rebalances.
inline constexpr std::string_view kDepartedMemberId = "departed-member";

struct Downgrade {
  std::vector<GroupRecord> records;  // the consumer group's tombstones, then the classic group
  std::string protocol;
};

// Nullopt unless the members that stay are all classic and the configuration allows it. `leaving` is sorted.
std::optional<Downgrade> downgrade_group(const consumer::ConsumerGroup& group,
                                         std::span<const std::string> leaving,
                                         const consumer::ClusterView& cluster, int32_t max_classic_size,
                                         WallMs now);

}  // namespace moldau
