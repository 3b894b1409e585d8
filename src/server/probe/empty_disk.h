// The check that keeps an unmounted disk from passing for a new one. Pure.
#pragma once
#include <string>

#include "base/result.h"
#include "metadata/cluster_image.h"

namespace moldau::server {

// For a node that has started with empty directories, and has the metadata up to a high watermark. Refuses if the node has a
// replica that it would create empty at once, because the empty log could then be elected in place of the real one.
Status check_may_join_empty(const ClusterImage& image, BrokerId self, const std::string& directory);

}  // namespace moldau::server
