// The three steps of a rebalance (KIP-848), which requests and deadlines share:
//
//   1  A change of the members, their subscriptions or the topics increases the group epoch.
//   2  The assignor computes the target assignment for that epoch.
//   3  Each member moves towards its target with its own heartbeats: it gives up partitions first, and gets a partition only when
//      no other member owns it.
#pragma once
#include <optional>
#include <span>

#include "coordinator/group/consumer/cluster_view.h"
#include "coordinator/group/consumer/group_draft.h"

namespace moldau::consumer {

// Step 1, if the subscribed topics have changed.
void refresh_metadata(GroupDraft& draft, ClusterView& cluster);
// Step 1, without the members.
void remove_members(GroupDraft& draft, ClusterView& cluster, std::span<const std::string> member_ids,
                    std::string action);

// Step 2, if the target assignment is outdated and the assignment interval has passed.
void update_target(GroupDraft& draft, const ClusterView& cluster, WallMs now);

// Step 3. `owned` is what the member reports; nullopt if it has not changed. Error: FENCED_MEMBER_EPOCH.
Status reconcile(GroupDraft& draft, const ClusterView& cluster, std::string_view member_id,
                 const std::optional<Assignment>& owned, bool subscription_changed);

}  // namespace moldau::consumer
