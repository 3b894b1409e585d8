// LogChurn: a client that changes what a journal's entries refer to. It fills, deletes and creates one topic again and again,
// moves replicas between log directories, and in outages that may lose records switches flush.messages of that topic and the first.
// Owner: one lane of a client node.
#pragma once
#include "sim/clients/routing_client.h"
#include "sim/clients/workload.h"
#include "sim/cluster/cluster_plan.h"

namespace moldau::sim {

inline constexpr std::string_view kChurnedTopic = "churned";

class LogChurn final : public Workload {
 public:
  LogChurn(const ClientWorld& clients, const ClusterPlan& plan);

  void start() override { create_topic(); }
  void calm_down() override { stopped_ = true; }
  std::vector<ProgressGoal> progress_goals() const override { return {}; }
  void finish(const RunUntil& /*run_until*/) override {}

 private:
  void create_topic();
  void next();
  void produce();
  void delete_topic();
  void move_replica();
  void switch_syncing();

  const ClusterPlan& plan_;
  const ClientWorld& clients_;
  RoutingClient client_{clients_};
  const std::string first_topic_;
  const std::vector<std::string> log_dirs_;
  std::string batch_;
  bool stopped_ = false;
  bool has_records_ = false;
  bool synced_ = true;
};

}  // namespace moldau::sim
