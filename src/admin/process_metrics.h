// The metrics of this process, from the files of /proc, and of its lanes.
#pragma once
#include "ports/metrics.h"

namespace moldau::metrics {

struct NodeInfo {
  std::string version, cluster_id;
  bool running = false;  // serves clients
};

void add_process_metrics(Registry& registry, std::function<NodeInfo()> node);

}  // namespace moldau::metrics
