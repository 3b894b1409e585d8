#include "sim/whole/slow_node.h"

#include <gtest/gtest.h>

#include "sim/clients/record_workload.h"
#include "sim/cluster/cluster_admin.h"
#include "sim/whole/cluster_run.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;
using Producers = std::vector<std::shared_ptr<ClusterProducer>>;

constexpr RepeatedStall kPauses{.length = 400ms, .gap = 800ms, .times = 25};  // for 30 s
constexpr RepeatedStall kSlowDisk{.length = 400ms, .gap = 100ms, .times = 60, .of_disk = true};

void run_three_nodes(bool quorum_acks, uint64_t seed, const ClusterScript& script) {
  ClusterPlan plan;
  plan.partitions = 3;
  plan.eligible_leaders = true;
  plan.quorum_acks = quorum_acks;
  plan.disk_stalls = true;
  plan.isolation = kIsolated;
  for (const auto& [invariant, text] : run_script({.seed = seed}, plan, script).violations)
    ADD_FAILURE() << invariant << ": " << text;
}

// Of the producers' topic. Others are created meanwhile.
bool is_in_no_isr(ClusterWorld& cluster, int id) {
  bool is_in = false;
  cluster.invariants()
      .image()
      ->topic(ClusterAdmin::topic(0))
      ->partitions.for_each([&](PartitionId /*index*/, const PartitionRegistration& p) {
        is_in |= p.isr.contains(BrokerId(id));
      });
  return !is_in;
}

int64_t sum_of_leader_epochs(ClusterWorld& cluster) {
  int64_t sum = 0;
  cluster.invariants()
      .image()
      ->topic(ClusterAdmin::topic(0))
      ->partitions.for_each(
          [&](PartitionId /*index*/, const PartitionRegistration& p) { sum += p.leader_epoch.value; });
  return sum;
}

void expect_gives_way_once(ClusterWorld& cluster, int id, RepeatedStall stall) {
  stall_repeatedly(cluster, *cluster.by_id(id), stall);
  EXPECT_TRUE(cluster.until([&] { return is_in_no_isr(cluster, id); }, 10s));
  cluster.world().run_for(2s);
  const int64_t epochs = sum_of_leader_epochs(cluster);
  EXPECT_FALSE(cluster.until(
      [&] { return !is_in_no_isr(cluster, id) || sum_of_leader_epochs(cluster) != epochs; }, 18s));
  EXPECT_TRUE(cluster.until([&] { return cluster.is_settled(); }, 40s));
}

TEST(SimulatedSlowNode, GivesWayOnceAndReturns) {
  for (const int id : {1, 2, 3})  // one of them is the active controller
    for (const RepeatedStall& stall : {kPauses, kSlowDisk})
      run_three_nodes(id != 2, 1, [&](ClusterWorld& cluster, const Producers&) {
        expect_gives_way_once(cluster, id, stall);
      });
}

void expect_no_move(const std::vector<int>& ids, RepeatedStall stall) {
  run_three_nodes(false, 2, [&](ClusterWorld& cluster, const Producers&) {
    const int64_t epochs = sum_of_leader_epochs(cluster);
    for (const int id : ids) stall_repeatedly(cluster, *cluster.by_id(id), stall);
    EXPECT_FALSE(cluster.until([&] { return sum_of_leader_epochs(cluster) != epochs; }, 35s));
  });
}

TEST(SimulatedSlowNode, CommonStallsAndOneBurstMoveNoLeader) {
  expect_no_move({1, 2, 3}, kPauses);
  expect_no_move({1, 2, 3}, kSlowDisk);
  expect_no_move({1, 2}, kSlowDisk);
  expect_no_move({1}, {.length = 400ms, .gap = 100ms, .times = 6});
}

TEST(SimulatedSlowNode, IsBetterThanNoSecondCopy) {
  for (const bool quorum_acks : {false, true})
    run_three_nodes(quorum_acks, 3, [](ClusterWorld& cluster, const Producers& producers) {
      stall_repeatedly(cluster, *cluster.by_id(1), kSlowDisk);
      ASSERT_TRUE(cluster.until([&] { return is_in_no_isr(cluster, 1); }, 10s));
      cluster.crash(*cluster.by_id(2), Crash::kProcessKill);
      cluster.world().run_for(1s);
      for (const auto& producer : producers) {
        const int64_t before = producer->acknowledged();
        EXPECT_TRUE(cluster.until([&] { return producer->acknowledged() > before; }, 14s));
      }
      cluster.start(*cluster.by_id(2));
    });
}

}  // namespace
}  // namespace moldau::sim
