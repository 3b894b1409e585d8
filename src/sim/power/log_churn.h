// LogChurn: a client that changes what a journal's entries refer to. It fills, deletes and creates one topic again and again,
// moves replicas between log directories, and with DiskPeril::kAnyLoss switches flush.messages of that topic and the first.
// Owner: one lane of a client node.
#pragma once
#include <array>

#include "sim/clients/routing_client.h"
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

inline constexpr std::string_view kChurnedTopic = "churned";
inline constexpr std::array<std::string_view, 2> kPowerLogDirs{"/data", "/more"};

class LogChurn {
 public:
  explicit LogChurn(ClusterWorld& cluster);

  void start();

 private:
  void next();
  void produce();
  void delete_topic();
  void move_replica();
  void switch_syncing();

  const ClusterPlan& plan_;
  ClientWorld clients_;
  RoutingClient client_{clients_};
  const std::string first_topic_;
  std::string batch_;
  bool has_records_ = false;
  bool synced_ = true;
};

}  // namespace moldau::sim
