// Directed scenarios, most of them of quorum acknowledgements (docs/internals/quorum-acks.md) on a whole simulated cluster: three controllers, brokers
// of their own, and one partition with a consumer and a producer of each kind. All invariants are on. Each script asserts that
// its situation arose and what came of it; then all heals and the clients' history is checked, as in any run.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sim/whole/cluster_run.h"

namespace moldau::sim {

class ClusterStage;

struct Scenario {
  std::string name;
  std::function<void(ClusterStage&)> script;  // begins with a full ISR, its slack, and committed records
  int replicas = 3;
  int k = 2;
  int spare_brokers = 0;
  int producer_pause_ms = 100;
  std::map<std::string, std::string> node_configs = {};
  std::function<void(ClusterPlan&)> change_plan = {};
};

std::vector<Scenario> failover_scenarios();
std::vector<Scenario> change_scenarios();
std::vector<Scenario> safeguard_scenarios();
const std::vector<Scenario>& all_scenarios();

// Seed n runs scenario (n - 1) modulo their number.
ClusterRunResult run_scenario(const ClusterRunOptions& options);

// The brokers of a partition with three replicas. The laggard comes before the holder in replica order, so an election from
// the ISR would choose it.
struct Roles {
  int leader = 0;
  int laggard = 0;
  int holder = 0;
};
Roles roles_of(ClusterStage& stage);
// Cuts the laggard off from the leader until it lacks committed records. It stays in the ISR.
Roles stall_a_follower(ClusterStage& stage);
// The next election is a clean one from log ends, and this broker wins it.
void expect_clean_winner(ClusterStage& stage, int broker);

}  // namespace moldau::sim
