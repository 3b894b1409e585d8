#include "sim/whole/stalled_disks.h"

#include <fmt/format.h>

#include "raft/driver/raft_driver.h"
#include "sim/cluster/cluster_admin.h"
#include "sim/cluster/cluster_operator.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kCheckedStall = 4s;  // a session lasts 2 s
constexpr Duration kMaxCommitTime = 1500ms;

void check_brokers_and_leader(ClusterWorld& cluster, LeaderEpoch epoch) {
  if (cluster.invariants().quorum().highest_epoch() != epoch)
    cluster.report().violate("isolation", "the quorum held an election while only data disks were stalled");
  cluster.invariants().image()->brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    if (broker.fenced)
      cluster.report().violate(
          "isolation", fmt::format("broker {} was fenced while only data disks were stalled", id.value));
  });
}

}  // namespace

void stall_data_disk(ClusterWorld& cluster, ClusterWorld::Node& node, Duration how_long, bool pools_only) {
  cluster.ill(node, how_long + 2s);
  cluster.stands_still(node, how_long);
  node.machine->runtime().stall_disk({"/data", cluster.world().now() + how_long, pools_only});
}

void check_isolation(ClusterWorld& cluster, const std::set<int>& brokers, bool pools_only) {
  SimWorld& world = cluster.world();
  const LeaderAndEpoch leader = cluster.nodes().front().process().inside().raft->leader();
  const ClusterWorld::Node* active = cluster.by_id(leader.leader.value);
  if (!active) return cluster.report().violate("liveness", "the quorum has no leader, without any fault");
  // A follower's disk holds up the producers of every leader.
  for (ClusterWorld::Node& node : cluster.nodes()) cluster.ill(node, kCheckedStall + 2s);
  for (const int id : brokers) stall_data_disk(cluster, *cluster.by_id(id), kCheckedStall, pools_only);
  const Instant end = world.now() + kCheckedStall;
  ClusterOperator admin(cluster, ClusterAdmin::topic(0), io::Endpoint{active->machine->name(), 9093});
  for (int64_t change = 0; world.now() < end && cluster.report().clean(); ++change) {
    cluster.until([&] { return check_brokers_and_leader(cluster, leader.epoch), false; }, 500ms);
    if (!cluster.report().clean()) return;
    const Instant sent = world.now();
    const ErrorCode result = admin.set_config("file.delete.delay.ms", std::to_string(60'001 + change));
    if (result != ErrorCode::kNone || world.now() - sent > kMaxCommitTime)
      cluster.report().violate(
          "isolation",
          fmt::format("a metadata change ended with error {} after {} ms while only data disks were stalled",
                      static_cast<int>(result), (world.now() - sent) / 1ms));
  }
  for (const int id : brokers) {
    const io::StallWatch* watch = cluster.by_id(id)->machine->runtime().stall_watch();
    for (size_t lane = 0; watch && lane < watch->lanes(); ++lane)
      if (watch->stalls(lane) > 0) cluster.rare().met("a stalled lane was reported");
  }
}

}  // namespace moldau::sim
