// Which partitions a share group needs state for, and which member reads them.
#pragma once
#include "coordinator/group/share/share_records.h"

namespace moldau::share_group {

// Lists the subscribed partitions without state as initializing. False if there is none.
bool add_initializing(Draft& draft, const ClusterImage& image);
// Whether the targets together are exactly the initialized partitions of the subscribed topics.
bool targets_are_complete(const ShareGroup& group, const ClusterImage& image);
// Computes the targets of the group's epoch.
void update_targets(Draft& draft, const ClusterImage& image, WallMs now);
// Gives the member its target, without the topics that it has unsubscribed from since.
void reconcile(Draft& draft, std::string_view member_id, const ClusterImage& image);

}  // namespace moldau::share_group
