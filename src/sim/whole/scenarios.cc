#include "sim/whole/scenarios.h"

#include <fmt/format.h>

#include "sim/whole/cluster_stage.h"

namespace moldau::sim {
namespace {

ClusterPlan plan_of(const Scenario& scenario, uint64_t seed) {
  Prng prng(seed, "plan");
  ClusterPlan plan;
  plan.combined = false;
  plan.brokers = scenario.replicas + scenario.spare_brokers;
  plan.replicas = scenario.replicas;
  plan.lanes = 1 + static_cast<int>(prng.below(2));
  plan.eligible_leaders = plan.quorum_acks = true;
  plan.k = scenario.k;
  plan.min_isr = 1 + static_cast<int>(prng.below(2));
  plan.node_configs = scenario.node_configs;
  plan.node_configs.try_emplace("replica.lag.time.max.ms", "30000");
  plan.node_configs.try_emplace("auto.leader.rebalance.enable", "false");
  plan.node_configs.try_emplace("broker.degradation.detection.enable",
                                "false");  // scripts hold faults in place
  const bool second_round = (seed - 1) / all_scenarios().size() % 2 == 1;
  plan.node_configs.try_emplace("broker.crash.detection.enable", second_round ? "true" : "false");
  plan.each_producer_kind = true;
  plan.producer_pause_ms = scenario.producer_pause_ms;
  plan.fragmented_writes = false;
  if (scenario.change_plan) scenario.change_plan(plan);
  return plan;
}

}  // namespace

const std::vector<Scenario>& all_scenarios() {
  static const std::vector<Scenario> kAll = [] {
    std::vector<Scenario> all = failover_scenarios();
    for (Scenario& scenario : change_scenarios()) all.push_back(std::move(scenario));
    for (Scenario& scenario : safeguard_scenarios()) all.push_back(std::move(scenario));
    return all;
  }();
  return kAll;
}

ClusterRunResult run_scenario(const ClusterRunOptions& options) {
  const Scenario& scenario = all_scenarios()[(options.seed - 1) % all_scenarios().size()];
  const auto script = [&](ClusterWorld& cluster, const ClusterStage::Producers& producers) {
    ClusterStage stage(cluster, producers);
    stage.await_full_isr(scenario.replicas - scenario.k);
    stage.await_commits();
    if (cluster.report().clean()) scenario.script(stage);
  };
  ClusterRunResult result = run_script(options, plan_of(scenario, options.seed), script);
  result.plan = scenario.name;
  return result;
}

Roles roles_of(ClusterStage& stage) {
  const std::vector<int> followers = stage.followers();
  return {.leader = stage.leader(), .laggard = followers.front(), .holder = followers.back()};
}

Roles stall_a_follower(ClusterStage& stage) {
  const Roles roles = roles_of(stage);
  stage.cut(roles.leader, roles.laggard);
  stage.await_commits();
  stage.await("the laggard lacks committed records",
              [&] { return stage.log_end(roles.laggard) < stage.committed_end(); });
  stage.expect("the laggard is in the ISR", stage.in_isr(roles.laggard));
  return roles;
}

void expect_clean_winner(ClusterStage& stage, int broker) {
  stage.await_election();
  stage.expect(fmt::format("broker {} wins a clean election", broker),
               stage.leader() == broker && stage.partition().slack > 0);
}

}  // namespace moldau::sim
