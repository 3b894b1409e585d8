// Whole quorums, by seed.
#include <gtest/gtest.h>

#include <cstdlib>

#include "base/testdata/environment.h"
#include "raft/quorum_world.h"

namespace moldau {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// MOLDAU_SEED is the first, MOLDAU_SEEDS how many.
template <class Run>
void for_seeds(uint64_t count, Run run) {
  const uint64_t first = test::number_in("MOLDAU_SEED", 1), n = test::number_in("MOLDAU_SEEDS", count);
  for (uint64_t seed = first; seed < first + n && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("MOLDAU_SEED=" + std::to_string(seed) + " MOLDAU_SEEDS=1");
    run(seed);
  }
}

void cut_some(QuorumWorld& world) {
  const int kind = static_cast<int>(world.chance(3)), n = world.nodes();
  const int a = static_cast<int>(world.chance(static_cast<uint64_t>(n)));
  for (int b = 0; b < n; ++b) {
    if (b == a) continue;
    if (kind == 0) world.cut(a, b), world.cut(b, a);    // alone
    if (kind == 1 && world.chance(2)) world.cut(a, b);  // not heard by some
    if (kind == 2 && world.chance(2)) world.cut(b, a);  // doesn't hear some
  }
}

TEST(QuorumWorldTest, a_quorum_elects_one_leader_and_commits) {
  for (const int voters : {1, 2, 3, 4, 5}) {
    QuorumWorld world(7, {.voters = voters, .observers = 1});
    ASSERT_TRUE(world.run_until([&] { return world.leader() >= 0; }, seconds(10)))
        << voters << world.violation();
    world.run_for(milliseconds(20));
    for (int i = 0; i < 20; ++i) EXPECT_TRUE(world.append()), world.run_for(milliseconds(20));
    EXPECT_TRUE(world.run_until([&] { return world.committed_at(voters) == 21; }, seconds(2)))
        << voters << " voters: the observer has them all, not " << world.committed_at(voters);
    EXPECT_EQ(world.latest_epoch(), LeaderEpoch(1)) << "one election is enough";
  }
}

TEST(QuorumWorldTest, another_leads_when_the_leader_stops_and_it_rejoins_without_an_election) {
  for_seeds(50, [](uint64_t seed) {
    QuorumWorld world(seed, {});
    ASSERT_TRUE(world.run_until([&] { return world.append(); }, seconds(10)));
    const int first = world.leader();
    world.crash(first);
    ASSERT_TRUE(world.run_until([&] { return world.leader() >= 0 && world.leader() != first; }, seconds(10)));
    world.run_for(seconds(1));
    const LeaderEpoch epoch = world.latest_epoch();
    world.restart(first);
    world.run_for(seconds(10));
    EXPECT_EQ(world.latest_epoch(), epoch);
    EXPECT_EQ(world.quorum(first).role(), Quorum::Role::kFollower);
    EXPECT_EQ(world.violation(), "");
  });
}

// KIP-996: who is cut off doesn't depose anybody when it is back.
TEST(QuorumWorldTest, a_voter_that_hears_nobody_doesnt_disturb_the_others) {
  for_seeds(50, [](uint64_t seed) {
    QuorumWorld world(seed, {});
    ASSERT_TRUE(world.run_until([&] { return world.append(); }, seconds(10)));
    const int leader = world.leader(), alone = (leader + 1) % 3;
    const LeaderEpoch epoch = world.latest_epoch();
    for (int i = 0; i < 3; ++i) world.cut(i, alone);
    world.run_for(seconds(20));
    world.heal();
    world.run_for(seconds(5));
    EXPECT_EQ(world.latest_epoch(), epoch);
    EXPECT_EQ(world.leader(), leader);
  });
}

// KAFKA-15489.
TEST(QuorumWorldTest, a_leader_without_a_majority_gives_up) {
  for_seeds(50, [](uint64_t seed) {
    QuorumWorld world(seed, {});
    ASSERT_TRUE(world.run_until([&] { return world.append(); }, seconds(10)));
    const int leader = world.leader();
    for (int i = 0; i < 3; ++i) world.cut(leader, i), world.cut(i, leader);
    EXPECT_TRUE(
        world.run_until([&] { return world.quorum(leader).role() != Quorum::Role::kLeader; }, seconds(4)));
    EXPECT_TRUE(world.run_until([&] { return world.leader() >= 0; }, seconds(10))) << "the others elect one";
  });
}

TEST(QuorumWorldTest, nothing_committed_is_lost_whatever_fails_and_it_goes_on_when_it_heals) {
  for_seeds(1500, [](uint64_t seed) {
    QuorumWorld world(seed, {.voters = 1 + static_cast<int>(seed % 5),
                             .observers = static_cast<int>(seed % 2),
                             .lost_percent = 10});
    for (int round = 0; round < 40 && world.violation().empty(); ++round) {
      const int node = static_cast<int>(world.chance(static_cast<uint64_t>(world.nodes())));
      switch (world.chance(6)) {
        case 0:
          if (world.up(node)) world.crash(node);
          break;
        case 1:
          if (!world.up(node)) world.restart(node);
          break;
        case 2: cut_some(world); break;
        case 3: world.heal(); break;
        default:
          for (uint64_t n = world.chance(10); n > 0; --n) world.append();
      }
      world.run_for(milliseconds(static_cast<int64_t>(world.chance(1500))));
    }
    ASSERT_EQ(world.violation(), "");
    world.heal();
    world.set_lost_percent(0);
    for (int i = 0; i < world.nodes(); ++i)
      if (!world.up(i)) world.restart(i);
    const size_t before = world.committed();
    ASSERT_TRUE(world.run_until([&] { return world.append(); }, seconds(30)))
        << "no leader; " << world.violation();
    ASSERT_TRUE(world.run_until([&] { return world.committed() > before; }, seconds(30)))
        << "no progress; " << world.violation();
    const auto everyone = [&] {
      for (int i = 0; i < world.nodes(); ++i)
        if (world.committed_at(i) < world.committed()) return false;
      return true;
    };
    ASSERT_TRUE(world.run_until(everyone, seconds(20)))
        << "somebody doesn't get what is committed; " << world.violation();
  });
}

// A part of the links stays cut for ever, in one direction: a majority that reaches each other makes progress, in few epochs.
TEST(QuorumWorldTest, a_healthy_majority_makes_progress_beside_a_node_that_can_only_send_or_only_hear) {
  for_seeds(200, [](uint64_t seed) {
    QuorumWorld world(seed, {});
    world.run_for(milliseconds(static_cast<int64_t>(world.chance(3000))));
    const int sick = static_cast<int>(world.chance(3));
    const bool deaf = world.chance(2) == 0;
    for (int i = 0; i < 3; ++i) deaf ? world.cut(i, sick) : world.cut(sick, i);
    ASSERT_TRUE(world.run_until(
        [&] { return world.leader() >= 0 && world.leader() != sick && world.append(); }, seconds(20)));
    world.run_for(seconds(5));
    const LeaderEpoch epoch = world.latest_epoch();
    const size_t before = world.committed();
    world.run_for(seconds(30));
    ASSERT_TRUE(world.append());
    ASSERT_TRUE(world.run_until([&] { return world.committed() > before; }, seconds(3)));
    EXPECT_LE(world.latest_epoch(), epoch) << "no elections any more";
    EXPECT_EQ(world.violation(), "");
  });
}

}  // namespace
}  // namespace moldau
