// Quorums of several RaftDrivers on simulated disks: they lose nothing that was committed, whatever fails, and go on.
#include <gtest/gtest.h>

#include <cstdlib>

#include "raft/driver/testdata/quorum_of_drivers.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;
using test::CountingNode;
using test::CountingOptions;
using test::Oracle;
using test::QuorumOfDrivers;
using test::VotersIn;

CountingOptions options() {
  CountingOptions o = test::counting_options();
  o.goal = 40;
  return o;
}

TEST(RaftQuorumTest, three_nodes_elect_one_and_all_hear_what_is_committed) {
  QuorumOfDrivers q(1, 3, 1, options());
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 40 && q.all_have_all(); }, 10s));
  EXPECT_EQ(q.oracle.epochs.size(), 1u);
  EXPECT_TRUE(q.oracle.faults.empty());
}

TEST(RaftQuorumTest, MetricsShowRolesRatesLatenciesAndTraffic) {
  QuorumOfDrivers q(1, 3, 1, options());
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 40 && q.all_have_all(); }, 60s));
  const metrics::RaftSample leader = q.process(q.leader()).raft()->sample();
  EXPECT_EQ(leader.state, "leader");
  EXPECT_EQ(leader.vote, BrokerId(q.leader()));
  EXPECT_GT(leader.appended_records_per_s, 0);
  ASSERT_TRUE(leader.commit_latency && leader.election_latency);
  EXPECT_GT(leader.commit_latency->average_ms, 0);
  EXPECT_GE(leader.commit_latency->max_ms, leader.commit_latency->average_ms);
  EXPECT_EQ(q.process(q.leader() % 3 + 1).raft()->sample().state, "follower");

  const metrics::RaftSample observer = q.process(4).raft()->sample();
  EXPECT_EQ(observer.state, "observer");
  EXPECT_EQ(observer.leader, BrokerId(q.leader()));
  EXPECT_GE(observer.log_end.offset, Offset(40));
  EXPECT_GT(observer.fetched_records_per_s, 0);
  EXPECT_FALSE(observer.commit_latency);
  EXPECT_GT(observer.channel.responses, 0u);
  EXPECT_GE(observer.channel.requests, observer.channel.responses);
  EXPECT_GT(observer.channel.incoming_bytes, 40u);
  EXPECT_GT(observer.channel.outgoing_bytes, 0u);

  q.world().run_for(70s);
  const metrics::RaftSample idle = q.process(q.leader()).raft()->sample();
  EXPECT_EQ(idle.appended_records_per_s, 0);
  EXPECT_FALSE(idle.commit_latency);
}

TEST(RaftQuorumTest, another_leads_soon_after_the_leader_has_said_goodbye) {
  QuorumOfDrivers q(2, 3, 0, options());
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 40; }, 10s));
  const int first = q.leader();
  bool stopped = false;
  q.node(first).post([&] { q.process(first).raft()->stop([&] { stopped = true; }); });
  ASSERT_TRUE(q.world().run_until([&] { return stopped; }, 5s));
  q.world().crash(q.node(first), sim::Crash::kProcessKill);
  EXPECT_TRUE(q.world().run_until([&] { return q.leader() != 0 && q.leader() != first; }, 1s))
      << "its successor stands at once, not after a timeout";
}

TEST(RaftQuorumTest, VotersThatDoNotKnowTheirHostKeepAndAnnounceThatOfTheVoterSet) {
  QuorumOfDrivers q(1, 3, 1, options(), VotersIn::kLog);
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 40 && q.all_have_all(); }, 30s));
  const VoterSet before = q.voters();
  q.hosts_unknown = true;
  for (int i = 1; i <= q.size(); ++i) q.world().crash(q.node(i), sim::Crash::kProcessKill);
  q.restart_missing();
  q.world().run_for(30s);  // a voter reports a changed endpoint after one fetch timeout
  ASSERT_NE(q.leader(), 0) << q.state();
  EXPECT_TRUE(q.voters() == before);
  for (int i = 1; i <= q.size(); ++i)
    EXPECT_EQ(q.process(i).raft()->leader_endpoints().at(0).host, "n" + std::to_string(q.leader())) << i;
}

TEST(RaftQuorumTest, ObserverAsksOthersIfTheLeadersAddressIsItsOwn) {
  constexpr int kObserver = 6;
  QuorumOfDrivers q(1, 5, 1, options(), VotersIn::kLog);
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 40 && q.all_have_all(); }, 30s));
  const auto replace_leader = [&] {
    q.world().crash(q.node(q.leader()), sim::Crash::kProcessKill);
    return q.world().run_until([&] { return q.leader() != 0; }, 60s);
  };
  q.world().network().isolate(q.node(kObserver).host());
  ASSERT_TRUE(replace_leader());
  const EpochLeader stale = q.process(q.leader()).raft()->quorum().leader();
  ASSERT_TRUE(replace_leader());
  RaftDriver& observer = *q.process(kObserver).raft();
  q.node(kObserver).post([&] {
    observer.begin_epoch(stale, {{"CONTROLLER", "localhost", kObserver}}, [](const EpochResponse&) {});
  });
  ASSERT_TRUE(q.world().run_until([&] { return observer.quorum().leader() == stale; }, 5s));
  q.world().network().heal_all();
  EXPECT_TRUE(q.world().run_until([&] { return observer.quorum().epoch() > stale.epoch; }, 60s)) << q.state();
}

// Each open, listing or directory sync of the truncation fails in turn.
TEST(RaftQuorumTest, TruncationOutlastsALackOfDescriptors) {
  for (int64_t skip = 0; skip < 6; ++skip) {
    for (const sim::DiskCall call : {sim::DiskCall::kOpen, sim::DiskCall::kList, sim::DiskCall::kSyncDir}) {
      QuorumOfDrivers q(3, 3, 0, options());
      ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 4; }, 10s));
      const int first = q.leader();
      q.world().network().isolate(q.node(first).host());  // with records that no other voter gets
      ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 40; }, 30s));
      q.node(first).disk().inject(
          {.call = call, .skip = skip, .times = 3, .error = io::IoError::Kind::kTooMany});
      q.world().network().heal_all();
      EXPECT_TRUE(q.world().run_until([&] { return q.all_have_all(); }, 30s)) << skip << q.state();
      EXPECT_EQ(q.oracle.faults, std::vector<std::string>()) << skip;
    }
  }
}

// So many records that the first are in snapshots only.
CountingOptions outgrowing_the_log() {
  CountingOptions o = options();
  o.goal = 400;
  o.snapshot_every = 50;
  o.raft.segment_bytes = 4096;
  o.raft.retention_bytes = 20000;
  return o;
}

TEST(RaftQuorumTest, a_node_with_an_old_log_or_none_gets_the_snapshot_and_what_follows) {
  QuorumOfDrivers q(3, 3, 0, outgrowing_the_log());
  ASSERT_TRUE(q.world().run_until([&] { return q.leader() != 0; }, 10s));
  const int away = q.leader() % 3 + 1;
  q.world().crash(q.node(away), sim::Crash::kPowerLoss);
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 400; }, 60s));
  q.world().run_for(2s);
  ASSERT_GT(q.process(q.leader()).raft()->log_start(), Offset(100)) << "or nobody would need the snapshot";
  q.world().start(q.node(away));
  ASSERT_TRUE(q.world().run_until([&] { return q.all_have_all(); }, 30s));
  EXPECT_GE(q.process(away).raft()->snapshots().size(), 1u);
  EXPECT_TRUE(q.oracle.faults.empty()) << q.oracle.faults[0];
}

TEST(RaftQuorumTest, a_longer_log_of_an_earlier_epoch_does_not_outlast_a_crash_behind_the_fetched_snapshot) {
  bool stored = false;
  QuorumOfDrivers q(3, 3, 0, outgrowing_the_log());
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 4; }, 10s));
  const int first = q.leader();
  q.world().network().isolate(q.node(first).host());
  q.node(first).post([&] {
    RaftDriver& raft = *q.process(first).raft();
    for (int i = 0; i < 6; ++i)
      EXPECT_TRUE(raft.append(raft.leader().epoch, std::vector(100, as_bytes("lost"))));
  });
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 400; }, 60s));
  q.world().run_for(2s);
  q.node(first).disk().observe([&](sim::DiskCall call, const std::string& path) {
    stored |= call == sim::DiskCall::kRename && path.contains(".checkpoint");
  });
  q.world().network().heal_all();
  ASSERT_TRUE(q.world().run_until([&] { return stored; }, 30s));
  q.world().restart(q.node(first), sim::Crash::kProcessKill);
  q.world().run_for(10s);
  EXPECT_EQ(q.process(first).raft()->next_offset(), q.process(q.leader()).raft()->next_offset());
  EXPECT_TRUE(q.oracle.faults.empty()) << q.oracle.faults[0];
}

TEST(RaftQuorumTest, a_batch_inside_which_the_logs_part_is_never_heard_of) {
  CountingOptions o = options();
  o.goal = 0;
  QuorumOfDrivers q(4, 3, 0, o);
  q.world().run_for(5s);
  const int first = q.leader();
  const auto raft = [&](int number) { return q.process(number).raft(); };
  const auto only_isolate = [&](int number) {
    q.world().network().heal_all();
    q.world().network().isolate(q.node(number).host());
  };
  const Offset common = raft(first)->next_offset();
  only_isolate(first);
  q.node(first).post([&] {
    EXPECT_TRUE(raft(first)->append(raft(first)->leader().epoch, std::vector(2, as_bytes("lost"))));
  });
  // Another begins an epoch of one record there, then the first a later one; nobody gets to fetch either.
  int second = first;
  ASSERT_TRUE(q.world().run_until(
      [&] {
        for (int i = 1; i <= 3; ++i)
          if (i != first && raft(i)->next_offset() > common) second = i;
        return second != first;
      },
      30s));
  only_isolate(second);
  ASSERT_TRUE(q.world().run_until([&] { return raft(first)->next_offset() > common + int64_t{2}; }, 30s));
  only_isolate(first);
  ASSERT_TRUE(q.world().run_until([&] { return q.leader() == second; }, 30s));
  q.world().network().heal_all();
  q.world().run_for(10s);
  EXPECT_EQ(raft(first)->high_watermark(), raft(second)->next_offset());
  EXPECT_EQ(q.process(first).list(), std::vector<std::string>());
}

TEST(RaftQuorumTest, a_record_that_only_the_former_leader_has_is_cut_off) {
  QuorumOfDrivers q(4, 3, 0, options());
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 40 && q.all_have_all(); }, 10s));
  const int former = q.leader();
  for (int i = 1; i <= 3; ++i)
    if (i != former) q.world().network().cut_both(q.node(former).host(), q.node(i).host());
  q.node(former).post([&] { q.process(former).set_goal(45); });
  ASSERT_TRUE(q.world().run_until([&] { return q.leader() != former && q.leader() != 0; }, 20s));
  q.world().network().heal_all();
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 80 && q.all_have_all(); }, 20s));
  EXPECT_TRUE(q.oracle.faults.empty()) << q.oracle.faults[0];
}

// ---- voters that change (KIP-853)

// Until it is done: a change before may not be committed yet, a leader may have just begun.
bool change_voter(QuorumOfDrivers& q, int number, bool add) {
  auto done = std::make_shared<std::optional<Status>>();
  const auto again = [&q, number, add, done] {
    q.change(number, add, [done](const Status& s) { *done = s; });
  };
  again();
  return q.world().run_until(
      [&] {
        if (*done && !**done) done->reset(), again();
        return done->has_value();
      },
      30s);
}

TEST(RaftQuorumTest, a_quorum_of_one_grows_to_three_and_goes_on_without_its_first) {
  QuorumOfDrivers q(5, 1, 2, options(), VotersIn::kLog);
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 40 && q.all_have_all(); }, 20s));
  ASSERT_EQ(q.leader(), 1);
  ASSERT_TRUE(change_voter(q, 2, true));
  ASSERT_TRUE(change_voter(q, 3, true));
  EXPECT_EQ(q.voters().size(), 3u);
  ASSERT_TRUE(change_voter(q, 1, false)) << "the leader itself: it answers, and then leads no more";
  ASSERT_TRUE(q.world().run_until([&] { return q.leader() > 1; }, 20s));
  EXPECT_EQ(q.voters().ids(), (std::vector{BrokerId(2), BrokerId(3)}));
  q.world().crash(q.node(1), sim::Crash::kPowerLoss);
  q.node(q.leader()).post([&] { q.process(q.leader()).set_goal(80); });
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 80; }, 20s)) << "nobody needs it";
  q.restart_missing();
  ASSERT_TRUE(q.world().run_until([&] { return q.all_have_all(); }, 20s)) << "it follows as an observer";
  EXPECT_FALSE(q.process(1).raft()->quorum().is_voter());
  EXPECT_TRUE(q.oracle.faults.empty()) << q.oracle.faults[0];
}

TEST(RaftQuorumTest, AControllerThatObservesFlushesBeforeItFetches) {
  QuorumOfDrivers q(5, 1, 1, options(), VotersIn::kLog);
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 40 && q.all_have_all(); }, 20s));
  q.node(2).speed().hanging_percent = 100;
  q.node(2).speed().hanging_until = q.world().now() + 60s;
  q.node(1).post([&] { q.process(1).set_goal(80); });
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 80; }, 20s));
  EXPECT_FALSE(q.world().run_until(
      [&] { return q.process(2).raft()->next_offset() == q.process(1).raft()->next_offset(); }, 5s));
  EXPECT_TRUE(q.world().run_until([&] { return q.all_have_all(); }, 90s));
}

TEST(RaftQuorumTest, a_snapshot_has_the_voters_that_its_log_had) {
  CountingOptions o = options();
  o.goal = 400;
  o.snapshot_every = 50;
  o.raft.segment_bytes = 4096;
  o.raft.retention_bytes = 8000;
  QuorumOfDrivers q(6, 1, 2, o, VotersIn::kLog);
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 20; }, 20s));
  q.world().crash(q.node(3), sim::Crash::kPowerLoss);
  ASSERT_TRUE(change_voter(q, 2, true));
  ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 400; }, 60s));
  q.world().run_for(2s);
  ASSERT_GT(q.process(q.leader()).raft()->log_start(), Offset(100)) << "or the snapshot wouldn't be needed";
  q.restart_missing();
  ASSERT_TRUE(q.world().run_until([&] { return q.all_have_all(); }, 30s));
  EXPECT_EQ(q.process(3).raft()->voter_history().voters(), q.voters());
  for (int i = 1; i <= 3; ++i) q.world().crash(q.node(i), sim::Crash::kPowerLoss);
  q.restart_missing();
  ASSERT_TRUE(q.world().run_until([&] { return q.leader() != 0; }, 30s)) << "it is in the files";
  EXPECT_EQ(q.voters().ids(), (std::vector{BrokerId(1), BrokerId(2)}));
}

void disturb(QuorumOfDrivers& q, sim::Prng& random) {
  const int number = static_cast<int>(random.between(1, q.size()));
  const int other = static_cast<int>(random.between(1, q.size()));
  sim::SimNode& node = q.node(number);
  const sim::Crash how = random.chance(50) ? sim::Crash::kPowerLoss : sim::Crash::kProcessKill;
  switch (random.below(8)) {
    case 0:
      if (node.running()) q.world().crash(node, how);
      break;
    case 1:
      if (node.running()) q.world().crash_at_disk_call(node, random.between(1, 40), how);
      break;
    case 2:
    case 3:
      if (!node.running()) q.world().start(node);
      break;
    case 4:
      if (number != other) q.world().network().cut(node.host(), q.node(other).host());
      break;
    case 5: q.world().network().heal_all(); break;
    case 6:
      if (node.running()) q.world().pause(node, std::chrono::milliseconds(random.between(10, 4000)));
      break;
    default:
      if (q.open(number))
        node.post(
            [&q, number] { q.process(number).set_goal(static_cast<int>(q.oracle.committed.size()) + 20); });
  }
}

class RaftQuorumSeeds : public testing::TestWithParam<VotersIn> {};

// MOLDAU_SEED: the first, MOLDAU_SEEDS: how many.
TEST_P(RaftQuorumSeeds, whatever_fails_nothing_committed_is_lost_and_it_goes_on_when_it_heals) {
  const auto number = [](const char* name, uint64_t otherwise) {
    const char* text = std::getenv(name);
    return text ? std::strtoull(text, nullptr, 10) : otherwise;
  };
  const uint64_t first = number("MOLDAU_SEED", 1), count = number("MOLDAU_SEEDS", 60);
  for (uint64_t seed = first; seed < first + count && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("MOLDAU_SEED=" + std::to_string(seed) + " MOLDAU_SEEDS=1");
    CountingOptions o = options();
    o.goal = 30;
    if (seed % 2) o.snapshot_every = 25, o.raft.segment_bytes = 2048, o.raft.retention_bytes = 4000;
    QuorumOfDrivers q(seed, 3 + static_cast<int>(seed % 3), static_cast<int>(seed % 2), o, GetParam());
    q.network().set_lost_percent(static_cast<int>(seed % 4) * 3);
    sim::Prng random(seed, "faults");
    if (std::getenv("MOLDAU_TRACE"))
      q.world().on_log([&](sim::SimNode& n, io::Level, std::string_view component, std::string_view line) {
        std::cerr << q.world().now().time_since_epoch() << " " << n.name() << " " << component << ": " << line
                  << "\n";
      });
    for (int round = 0; round < 40 && q.oracle.faults.empty(); ++round) {
      if (GetParam() == VotersIn::kLog && random.chance(30)) {
        const int number = static_cast<int>(random.between(1, q.size()));
        q.change(number, !q.voters().find(BrokerId(number)));
      } else {
        disturb(q, random);
      }
      q.world().run_for(std::chrono::milliseconds(random.between(1, 1500)));
    }
    ASSERT_TRUE(q.oracle.faults.empty()) << q.oracle.faults[0];
    q.world().network().heal_all();
    q.network().set_lost_percent(0);
    q.restart_missing();
    const size_t heard = q.oracle.committed.size();
    q.world().run_for(10s);
    q.restart_missing();  // a crash that was planned for a later disk call may have come
    const auto goes_on = [&] {
      q.restart_missing();
      return q.oracle.committed.size() > heard || q.leader() != 0;
    };
    ASSERT_TRUE(q.world().run_until(goes_on, 60s)) << q.state();
    const auto complete = [&] {
      q.restart_missing();
      return q.all_have_all();
    };
    ASSERT_TRUE(q.world().run_until(complete, 60s)) << q.state();
    ASSERT_TRUE(q.oracle.faults.empty()) << q.oracle.faults[0];
  }
}

INSTANTIATE_TEST_SUITE_P(All, RaftQuorumSeeds, testing::Values(VotersIn::kConfiguration, VotersIn::kLog),
                         [](const auto& which) {
                           return which.param == VotersIn::kLog ? "dynamic" : "configured";
                         });

}  // namespace
}  // namespace moldau
