// The plans that raise the epoch of a streams group and compute its target assignment. The group has a topology.
#pragma once
#include "coordinator/group/streams/streams_cluster.h"
#include "coordinator/group/streams/streams_draft.h"

namespace moldau::streams {

// Starts a rebalance if there is a cause, or if the topics or the settings have changed. The layout is not an error.
void refresh_epoch(StreamsDraft& draft, const CachedLayout& topics, const Settings& settings,
                   std::optional<std::string> cause);
// Computes the target assignment if it is outdated. Returns the status for the members if that has to wait.
std::optional<GroupStatus> refresh_target(StreamsDraft& draft, const TopicLayout& layout,
                                          const Settings& settings, Moment now);

}  // namespace moldau::streams
