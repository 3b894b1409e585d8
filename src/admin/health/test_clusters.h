// For tests: small surveyed clusters.
#pragma once
#include "admin/health/cluster_state.h"

namespace moldau::health::testing {

// Leader 1 and voters 2 and 3; 4 observes. All have fetched at `now`.
inline QuorumView quorum_at(WallMs now) {
  QuorumView view{1, 7, 100, {}};
  for (int32_t id = 1; id <= 4; ++id)
    view.members.push_back({id, {1, static_cast<uint64_t>(id)}, id <= 3, 100, now});
  return view;
}

// Five brokers, of which 1 to 3 are voters.
inline ClusterState cluster_with(std::vector<SurveyedPartition> partitions) {
  ClusterState state{mark_caught_up(quorum_at(1000), quorum_at(1500)), {}, std::move(partitions)};
  for (int32_t id = 1; id <= 5; ++id) state.brokers[id] = {};
  return state;
}

inline SurveyedPartition partition(std::vector<int32_t> replicas, std::vector<int32_t> isr,
                                   int64_t min_isr = 2, int64_t k = -1) {
  const int32_t leader = isr.empty() ? -1 : isr[0];
  return {"t", 0, leader, std::move(replicas), std::move(isr), {}, {}, min_isr, k};
}

}  // namespace moldau::health::testing
