// ClusterFaults: what goes wrong in a simulated cluster, drawn from the stream of faults; each kind is counted.
#pragma once
#include "protocol/api_info.h"
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

// Whether these bytes begin a request with that key to a controller.
bool is_controller_request(protocol::ApiKey key, const io::Endpoint& to, std::string_view written);
bool is_request(protocol::ApiKey key, std::string_view written);  // to any node

class ClusterFaults {
 public:
  explicit ClusterFaults(ClusterWorld& cluster) : c_(cluster), dice_(cluster.world().faults()) {}

  void start();  // one after the other, until
  void stop();   // everything heals but what is told by break_for_good()
  // Whom the liveness phase counts on: the nodes of this set are and stay well, and hear each other; one of the others gets a
  // fault that lasts.
  void break_for_good(const std::set<int>& core);
  const std::string& lasting() const { return lasting_; }
  // That fault only cuts one link, so the nodes at both its ends may stay unfenced.
  bool separates_live_nodes() const { return separates_live_nodes_; }

 private:
  using Node = ClusterWorld::Node;
  using Fault = void (ClusterFaults::*)(Node&);
  void choose_faults();
  void next();
  void strike();
  Node& any();
  void kill(Node& node);
  void lose_power(Node& node);
  void crash_at_disk_call(Node& node);
  void pause(Node& node);
  void pause_for(Node& node, Duration how_long);
  void keep_stalling(Node& node);
  void stop_cleanly(Node& node);
  void fail_sync(Node& node);
  void fail_writes(Node& node);
  void fill_disk(Node& node);
  void stall_disk(Node& node);
  void use_up_descriptors(Node& node);
  void cut(Node& node);
  void isolate(Node& node);
  void clog(Node& node);
  void swizzle(Node& node);
  void drop_connections(Node& node);
  void outlive_isr_change(Node& node);
  void slow_down(Node& node);
  void hang_works(Node& node);
  void jump_clock(Node& node);
  void kill_all_brokers(Node& node);
  void end_outage();
  void wipe_disk(Node& node);
  void replace_disk(Node& node);
  void withhold_directory_report(Node& node);
  void leave_half_dead(Node& node);
  void break_name(Node& node);
  void delay_responses(Node& node);
  void delay_responses_to(Node& node, protocol::ApiKey key, Duration how_long);
  void start_later(Node& node);
  void heal_later(int from, int to);
  int other_host(Node& node);

  ClusterWorld& c_;
  Prng& dice_;
  std::vector<Fault> faults_;      // of this run; a frequent kind is listed several times
  std::vector<Fault> favourites_;  // those that this run draws most of the time
  bool separates_live_nodes_ = false;
  bool has_struck_last_ = false;  // a later fault could repair what the last one has broken
  bool withholds_reports_ = false;
  Node* hung_ = nullptr;  // until stop() kills it
  bool on_ = false;
  std::string lasting_;
};

}  // namespace moldau::sim
