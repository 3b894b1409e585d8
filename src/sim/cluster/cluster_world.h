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
    Instant stands_still_until{};  // some of its lanes may: it is paused, or its disk stalls
    bool running() const { return machine->running(); }
    NodeProcess& process() const { return machine->process<NodeProcess>(); }
  };

  ClusterWorld(uint64_t seed, const ClusterPlan& plan, bool print_log);

  SimWorld& world() { return world_; }
  SimNode& client() { return *client_; }
  const ClusterPlan& plan() const { return plan_; }
  InvariantReport& report() { return report_; }
  RareEvents& rare() { return rare_; }
  ClusterInvariants& invariants() { return invariants_; }
  std::vector<Node>& nodes() { return nodes_; }
  Node* by_host(std::string_view host);
  Node* by_id(int id);
  std::vector<io::Endpoint> brokers() const;

  void crash(Node& node, Crash how);
  void wipe(Node& node);   // it loses power, and gets an empty disk
  void start(Node& node);  // what isn't running, on a disk that works
  // Ends processes that gave up; a node that gave up without reason breaks the run.
  void bury();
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
  // All brokers are back, and a partition has lost so many disks that its election needs consent.
  bool awaits_operator();
  bool until(const std::function<bool()>& holds, Duration limit) {
    return world_.run_until([&] { return !report_.clean() || holds(); }, limit) && report_.clean();
  }

 private:
  bool could_report(BrokerId broker);
  void add(int id, bool controller, bool broker, const std::string& voters);
  void format(SimNode& machine, const config::Properties& properties) const;

  ClusterPlan plan_;
  InvariantReport report_;
  RareEvents rare_;
  SeedHooks hooks_;
  ClusterInvariants invariants_;
  SimWorld world_;
  std::vector<Node> nodes_;
  std::map<const SimNode*, int> ids_;
  SimNode* client_ = nullptr;
};

}  // namespace moldau::sim
