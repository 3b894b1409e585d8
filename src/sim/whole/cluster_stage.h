// ClusterStage: what a scenario does to a simulated cluster and expects of it. All is about partition 0 of the first topic;
// brokers are named by their ids. An expectation that fails is a violation of "scenario". After any violation no more time
// passes, so a script needs no early returns.
// Owner: a script, between two events of the world.
#pragma once
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "sim/clients/cluster_producer.h"
#include "sim/cluster/cluster_operator.h"
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

class ClusterStage {
 public:
  using Condition = std::function<bool()>;
  using Producers = std::vector<std::shared_ptr<ClusterProducer>>;

  ClusterStage(ClusterWorld& cluster, const Producers& producers);

  ClusterWorld& cluster() { return cluster_; }
  ClusterOperator& admin() { return operator_; }
  Instant now() { return cluster_.world().now(); }
  bool toss() { return cluster_.world().faults().chance(50); }

  // ---- the state
  const PartitionRegistration& partition();  // in the newest metadata of any node
  int leader() { return partition().leader.value; }
  std::vector<int> followers();  // in replica order
  bool in_isr(int broker) { return partition().isr.contains(BrokerId(broker)); }
  bool is_unclean(int broker) { return partition().last_known_elr.contains(BrokerId(broker)); }
  const BrokerRegistration& registration(int broker);
  const ReplicaSight& replica(int broker);
  int64_t log_end(int broker) { return replica(broker).log_end; }
  int64_t committed_end() { return ledger().committed_end(); }
  bool proposes(int broker);  // it leads and has an AlterPartition in flight
  int64_t acknowledged() const { return producers_.front()->acknowledged(); }
  int64_t times_met(std::string_view rare_event);

  // ---- expectations
  void expect(std::string_view what, bool holds);
  void expect_done(std::string_view what, ErrorCode error);
  void await(std::string_view what, const Condition& holds, Duration limit = std::chrono::seconds(40));
  void expect_for(Duration how_long, std::string_view what, const Condition& holds);
  void await_commits();  // the first producer gets acknowledgements, and for new records
  void await_full_isr(int slack);
  // The partition, which has or will have no leader, gets one.
  void await_election();
  void expect_no_leader_for(Duration how_long);
  void run_for(Duration how_long);

  // ---- faults; the end of the run heals them all
  void crash_process(int node);
  void kill(int node);             // with a remount, so that it counts as unclean
  void lose_unsynced(int broker);  // a power loss that keeps only what was synced
  void remove_log(int broker);     // while it is down
  void stop_cleanly(int broker);
  void start(int node);
  void kill_active_controller();
  void cut(int a, int b);  // both directions
  void heal(int a, int b);
  void cut_from_controllers(int broker);
  void heal_to_controllers(int broker);
  // Those requests of the broker reach the controllers no earlier than `until`.
  void delay_requests(int broker, protocol::ApiKey key, Instant until);
  void pause_producers();
  void resume_producers();

  ClusterWorld::Node& node(int id);

 private:
  const PartitionLedger& ledger();

  ClusterWorld& cluster_;
  const Producers& producers_;
  ClusterOperator operator_;
  TopicPartition id_;
};

}  // namespace moldau::sim
