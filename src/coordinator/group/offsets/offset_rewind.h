// Moves committed offsets back to where an unclean election has left their partition's end.
#pragma once
#include "coordinator/group/common/effects.h"
#include "coordinator/group/offsets/offset_store.h"
#include "metadata/cluster_image.h"

namespace moldau {

// Has no records once its own are replayed.
Effects rewind_to_lost_ends(const OffsetStore& offsets, const ClusterImage& image);

}  // namespace moldau
