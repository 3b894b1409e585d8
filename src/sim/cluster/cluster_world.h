// ClusterWorld: the nodes of one simulated cluster and the machine of its clients, held to the invariants after every event.
#pragma once
#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "sim/cluster/cluster_plan.h"
#include "sim/cluster/node_process.h"
#include "sim/invariants/cluster_invariants.h"
#include "sim/invariants/seed_hooks.h"
#include "sim/sim_world.h"

namespace moldau::sim {

inline constexpr const char* kSimulatedClusterId = "c2V2ZXJhbC1ub2Rlcy0wMQ";

class ClusterWorld {
 public:
  struct Node {
    int id = 0;
    SimNode* machine = nullptr;
    bool is_broker = false;
    bool is_controller = false;
    bool must_lose_power = false;  // a write failed: the page cache can't be believed
    bool may_give_up = false;      // its disk has failed, or is full
    Instant down_until{};          // start() does nothing before
    Instant ill_until{};           // never well before
    bool ill = false;              // until well() is told
    bool has_crashed = false;
    int lost_disks = 0;
    Instant stands_still_until{};  // some of its lanes may: it is paused, or its disk stalls
    int64_t served_on_mount = -1;  // SimFileSystem::mounts() when its last process served; -1: it never did
    int refusals = 0;              // of the victim: starts that failed in a row
    bool has_harmed_identity = false;  // meta.properties
    config::Properties properties;
    bool running() const { return machine->running(); }
    NodeProcess& process() const { return machine->process<NodeProcess>(); }
  };

  ClusterWorld(uint64_t seed, const ClusterPlan& plan, bool print_log);

  SimWorld& world() { return world_; }
  SimNode& client() { return *client_; }
  const ClusterPlan& plan() const { return plan_; }
  InvariantReport& report() { return report_; }
  RareEvents& rare() { return rare_; }
  SeedHooks& hooks() { return hooks_; }
  // Counts the event. A replay with the nodes' logs prints it with the details.
  void note(std::string_view event, std::string_view details);
  ClusterInvariants& invariants() { return invariants_; }
  std::vector<Node>& nodes() { return nodes_; }
  Node* by_host(std::string_view host);
  Node* by_id(int id);
  std::vector<io::Endpoint> brokers() const;

  void crash(Node& node, Crash how);
  void wipe(Node& node);          // it loses power, and gets an empty disk
  void start(Node& node);         // what isn't running, on a disk that works
  void stop_cleanly(Node& node);  // runs the world; after 4 s the node is killed
  // The process goes on, while a new machine with an empty disk takes over its name and its id.
  void replace_machine(Node& node);
  void kill_replaced_processes();
  // Ends processes that gave up; a node that gave up without reason breaks the run. A victim that keeps refusing to start is wiped.
  void bury();
  void revive();  // bury(), then starts all nodes
  // The highest time that the wall clock of any node but the victim has shown.
  WallMs latest_wall_ms() const { return latest_wall_ms_; }
  // Something is wrong with the node, or the way to it, until then.
  void ill(Node& node, Duration how_long) {
    node.ill_until = std::max(node.ill_until, world_.now() + how_long);
  }
  void stands_still(Node& node, Duration how_long) {
    node.stands_still_until = std::max(node.stands_still_until, world_.now() + how_long);
  }
  bool was_well(const io::Endpoint& at, Duration how_long);
  // Nothing is wrong with any node, or the way to it.
  bool all_are_well() const {
    return std::ranges::none_of(nodes_, [&](const Node& n) { return n.ill || n.ill_until > world_.now(); });
  }
  // All nodes run, every partition's replicas are all in sync, and lead as the metadata says.
  bool is_settled();
  // Once all brokers have been back for more than a session: the partitions whose election needs consent, because they have lost so many disks, or because
  // a replica keeps committed records that the leader lacks.
  std::vector<PartitionName> awaiting_operator();
  bool until(const std::function<bool()>& holds, Duration limit) {
    return world_.run_until([&] { return !report_.clean() || holds(); }, limit) && report_.clean();
  }

  // For sim/damage.
  bool has_damage = false;  // that is not repaired yet
  std::function<void(Node&)> before_start;
  std::function<void(Node&, std::string_view line)> on_error;  // in a node's log

 private:
  void on_log(SimNode& machine, io::Level level, std::string_view component, std::string_view line);
  void after_event(SimNode& machine);
  void add_machine(Node& node);
  bool could_report(BrokerId broker);
  void add(int id, bool controller, bool broker, const std::string& voters);
  void format(SimNode& machine, const config::Properties& properties) const;

  ClusterPlan plan_;
  const bool print_log_;
  InvariantReport report_;
  RareEvents rare_;
  SeedHooks hooks_;
  ClusterInvariants invariants_;
  SimWorld world_;
  std::vector<Node> nodes_;
  std::map<const SimNode*, int> ids_;
  std::vector<SimNode*> replaced_;
  std::optional<Instant> broker_missed_at_;  // by the operator
  SimNode* client_ = nullptr;
  WallMs latest_wall_ms_ = 0;
};

}  // namespace moldau::sim
