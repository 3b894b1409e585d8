// The mirrored topics that have not stopped, as operations of the controller's status. Only their leaders know the lag.
#pragma once
#include "base/json/json.h"
#include "metadata/cluster_image.h"

namespace moldau {

void add_mirror_operations(const ClusterImage& image, json::Array& operations);

}  // namespace moldau
