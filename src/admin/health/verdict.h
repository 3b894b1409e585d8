// Decides from a ClusterState whether the cluster is healthy, and whether a node may stop. Pure.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "admin/health/cluster_state.h"
#include "base/result.h"

namespace moldau::health {

struct Verdict {
  struct Reason {
    std::string_view kind;  // for programs: part of the JSON output
    std::string message;
  };
  struct Partition {
    std::string_view kind;               // of the reason that counts it
    const SurveyedPartition* partition;  // points into the state
  };
  std::vector<Reason> reasons;        // empty: healthy, or safe
  std::vector<Partition> partitions;  // users' topics first, then the worst first; each partition once
};

// Placeholder replicas, and replicas that a reassignment is still adding, do not make a partition under-replicated.
Verdict judge_health(const ClusterState& state);

// Brokers that are not up count as stopped, even while the ISR still lists them.
// BROKER_ID_NOT_REGISTERED: `node` is neither a broker nor a voter.
Result<Verdict> judge_stop(const ClusterState& state, int32_t node);

// The verdict if the survey has failed: neither healthy nor safe.
Verdict verdict_without_state(const Error& why);

}  // namespace moldau::health
