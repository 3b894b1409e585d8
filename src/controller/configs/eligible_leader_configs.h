// min.insync.replicas in a cluster with eligible leader replicas (KIP-966): it is the cluster's and the topics', never one
// broker's, since it decides which replicas are eligible.
#pragma once
#include "controller/state/controller_options.h"
#include "metadata/cluster_image.h"
#include "metadata/record_buffer.h"

namespace moldau {

// ConfigRecords that go before the feature's level: the cluster's own value as this node's file has it, unless the image has
// one or needs none (Defaults::kMoldau), and the end of each broker's.
void add_eligible_leader_configs(const ClusterImage& image, const ControllerOptions& options,
                                 RecordBuffer& records);

}  // namespace moldau
