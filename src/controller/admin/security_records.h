// ACLs, SCRAM credentials and delegation tokens each need a metadata.version.
#pragma once
#include <string_view>

#include "controller/state/controller_view.h"

namespace moldau {

// Whether the cluster's metadata.version is the one with this name, or a later one.
bool has_metadata_version(const ClusterImage& image, std::string_view name);

}  // namespace moldau
