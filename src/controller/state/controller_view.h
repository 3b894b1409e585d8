// ControllerView: what planners read.
#pragma once
#include <string>
#include <vector>

#include "controller/state/broker_sessions.h"
#include "controller/state/cluster_index.h"
#include "controller/state/controller_options.h"
#include "controller/state/degraded_brokers.h"
#include "controller/state/plan.h"
#include "controller/state/random_stream.h"
#include "metadata/cluster_image.h"

namespace moldau {

class DamageReports;
class LogEndReports;

struct ControllerView {
  const ClusterImage& image;
  const ClusterIndex& index;  // of the image
  const BrokerSessions& sessions;
  const ControllerOptions& options;
  int16_t kraft_version = 0;                  // of the quorum
  std::vector<BrokerId> voters = {};          // of a dynamic quorum; only for features and security records
  const LogEndReports* log_ends = nullptr;    // null: there are none
  const DamageReports* damage = nullptr;      // null: there are none
  const DegradedBrokers* degraded = nullptr;  // null: there are none

  bool is_degraded(BrokerId id) const { return degraded && degraded->find(id); }

  // As the log has it; where metadata.version has no record for it, as this node was formatted with. Empty: nobody knows yet.
  const std::string& cluster_id() const {
    return image.cluster_id() ? *image.cluster_id() : options.cluster_id;
  }
};

}  // namespace moldau
