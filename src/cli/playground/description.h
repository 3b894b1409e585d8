// What `moldau playground` and `moldau run` print about their nodes.
#pragma once
#include "cli/playground/control.h"
#include "cli/report.h"

namespace moldau::cli::playground {

Description describe_nodes(const Snapshot& snapshot, const std::string& folder);

}  // namespace moldau::cli::playground
