// What the health rules need of a cluster, read from this node's image. Pure.
#pragma once
#include "admin/health/cluster_state.h"
#include "metadata/cluster_image.h"

namespace moldau::admin {

// A broker that is not fenced is judged by its fetches of the metadata log, which the confirmed `quorum` shows.
health::ClusterState cluster_state_of(const ClusterImage& image, health::QuorumView quorum, BrokerId node,
                                      int32_t configured_min_insync_replicas);

}  // namespace moldau::admin
