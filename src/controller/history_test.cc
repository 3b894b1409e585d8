// Random histories: whatever brokers, users and crashes do, the invariants hold after every batch, and when all
// brokers are back everything is in order. MOLDAU_SEEDS=N runs N seeds, MOLDAU_SEED=S one, both N
// from S on.
#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>

#include "base/testdata/environment.h"
#include "controller/testdata/cluster_invariants.h"
#include "controller/testdata/controller_requests.h"
#include "controller/testdata/rare_events.h"
#include "controller/under_replicated.h"

namespace moldau {
namespace {

using test::FakeCluster;

constexpr int32_t kBrokers = 5;

class History {
 public:
  History(uint64_t seed, test::RareEvents& events, int16_t level = kLatestKafkaMetadataVersion)
      : chance_({seed, 7, 7, 7}),
        cluster_([this, &events](const FakeCluster& c) { invariants_.check(c), events.note(c); }, seed,
                 level) {
    invariants_.began_without_directories = !find_metadata_version(level)->directory_assignment;
    if (chance_.below(2)) cluster_.options.broker_configs["enable.under.replicated.topic.creation"] = "true";
    if (chance_.below(2)) cluster_.options.broker_configs["min.insync.replicas"] = "2";
    if (chance_.below(4) == 0) cluster_.options.broker_configs["unclean.leader.election.enable"] = "true";
    if (chance_.below(2)) test::enable_eligible_leaders(cluster_);
    for (int32_t id = 1; id <= kBrokers; ++id) {
      if (chance_.below(2)) cluster_.broker(id).dirs.push_back(Uuid{9, static_cast<uint64_t>(2000 + id)});
      if (chance_.below(4)) cluster_.restart(id);
    }
    cluster_.settle();
  }

  // Topics then have quorum.required.acks of their own or by the cluster's default, and it changes.
  History& with_quorum_acks() {
    quorum_acks_ = true;
    test::enable_quorum_acks(cluster_);
    if (chance_.below(4)) test::set_config(cluster_, "", kQuorumRequiredAcks, "2");
    return *this;
  }

  std::vector<std::string> run(bool upgrades = false) {
    for (int i = 0; i < 60; ++i) {
      if (upgrades && i == 30) upgrade();
      step();
      if (cluster_.crashed()) cluster_.failover();
    }
    cluster_.count_steps();  // no more crashes
    for (int32_t id = 1; id <= kBrokers; ++id)
      if (const test::FakeBroker& b = cluster_.broker(id); !b.alive || b.wants_shutdown || !b.offline.empty())
        cluster_.restart(id);
    cluster_.settle();
    place_new_logs();
    cluster_.settle();
    test::elect(cluster_, 1);  // what only an unclean election can bring back
    cluster_.settle();
    place_new_logs();  // refused while the partition had no leader
    cluster_.settle();
    expect_in_order();
    invariants_.check_replay(cluster_);
    if (!cluster_.faults.empty()) cluster_.faults.push_back("brokers:" + about_brokers());
    std::vector<std::string> faults = invariants_.faults;
    faults.insert(faults.end(), cluster_.faults.begin(), cluster_.faults.end());
    return faults;
  }

 private:
  int32_t any_broker() { return static_cast<int32_t>(1 + chance_.below(kBrokers)); }
  std::string any_topic() { return "t" + std::to_string(chance_.below(4)); }
  int32_t any_partition() { return static_cast<int32_t>(chance_.below(3)); }
  std::vector<int32_t> any_replicas() {
    std::vector<int32_t> all;
    for (int32_t id = 1; id <= kBrokers; ++id) all.push_back(id);
    chance_.shuffle(all);
    all.resize((quorum_acks_ ? 2 : 1) + chance_.below(4));
    return all;
  }

  void upgrade() {
    invariants_.check_replay(cluster_);
    cluster_.count_steps();  // no crash
    test::upgrade(cluster_, kMetadataVersionFeature, kLatestKafkaMetadataVersion);
    if (cluster_.image().metadata_version().level != kLatestKafkaMetadataVersion)
      cluster_.faults.emplace_back("the upgrade is refused");
    if (chance_.below(2)) test::enable_eligible_leaders(cluster_);
  }
  void step() {
    if (chance_.below(6) == 0)
      cluster_.crash_at(chance_.below(6), chance_.below(2) ? FakeCluster::Crash::kBeforeCommit
                                                           : FakeCluster::Crash::kAfterCommit);
    act();
    if (cluster_.crashed()) return;
    if (chance_.below(3) == 0)
      cluster_.settle();
    else
      cluster_.tick();
  }
  void act() {
    const std::string topic = any_topic();
    switch (chance_.below(quorum_acks_ ? 27 : 19)) {
      case 0: test::create(cluster_, topic, {any_replicas()}); break;
      case 1:
      case 2:
        test::create(cluster_, topic, {}, 1 + any_partition(), static_cast<int16_t>(1 + chance_.below(4)));
        break;
      case 3:
        if (chance_.below(3) == 0) test::remove(cluster_, topic);
        break;
      case 4:
      case 5: test::reassign(cluster_, topic, any_partition(), any_replicas()); break;
      case 6: test::reassign(cluster_, topic, any_partition(), std::nullopt); break;
      case 7: test::elect(cluster_, static_cast<int8_t>(chance_.below(8) == 0)); break;
      case 8: cluster_.kill(any_broker()); break;
      case 9: cluster_.restart(any_broker()); break;
      case 10: cluster_.broker(any_broker()).wants_shutdown = true; break;
      case 11:
        if (chance_.below(4) == 0) test::unregister(cluster_, any_broker());
        break;
      case 12: test::grow(cluster_, topic, 2 + any_partition()); break;
      case 13:
        test::set_config(cluster_, topic, "min.insync.replicas", std::to_string(1 + chance_.below(3)));
        break;
      case 14:
        if (chance_.below(4) == 0)
          test::set_config(cluster_, topic, "unclean.leader.election.enable",
                           chance_.below(2) ? "true" : "false");
        break;
      case 15: cluster_.elect_unasked(); break;
      case 16:
        test::assign_directory(cluster_, any_broker(), topic, any_partition(), chance_.below(2));
        break;
      case 17: lose_directory(cluster_.broker(any_broker())); break;
      case 18: switch_under_replicated_creation(); break;
      case 19: test::create(cluster_, topic, {any_replicas(), any_replicas()}); break;
      case 20:
      case 21: set_quorum_acks(chance_.below(4) ? topic : ""); break;
      case 22: lose_log(any_broker(), topic); break;
      case 23:
        test::elect(cluster_, 0);
        if (chance_.below(2)) cluster_.kill(any_broker());
        break;
      case 24: cluster_.restart(any_broker()); break;
      case 25: kill_members(topic); break;
      case 26: reassign_and_lower_k(topic); break;
    }
  }
  // Only replicas that are no members are left. The members come back after an unclean election, or without one.
  void kill_members(const std::string& topic) {
    const PartitionRegistration* found = test::partition(cluster_, topic);
    if (!found || found->slack == 0) return;
    const PartitionRegistration p = *found;
    for (int32_t id = 1; id <= kBrokers; ++id)
      if (p.is_member(BrokerId(id)))
        cluster_.kill(id);
      else if (!cluster_.broker(id).alive)
        cluster_.restart(id);
    if (cluster_.settle() && chance_.below(2)) test::elect(cluster_, 1);
    for (int32_t id = 1; id <= kBrokers; ++id)
      if (p.is_member(BrokerId(id))) cluster_.restart(id);
  }
  void reassign_and_lower_k(const std::string& topic) {
    test::set_config(cluster_, topic, kQuorumRequiredAcks, "3");
    test::reassign(cluster_, topic, 0, any_replicas());
    if (cluster_.settle()) test::set_config(cluster_, topic, kQuorumRequiredAcks, "2");
  }
  void set_quorum_acks(const std::string& topic) {
    const uint64_t k = 1 + chance_.below(4);
    test::set_config(cluster_, topic, kQuorumRequiredAcks, k == 1 ? "-1" : std::to_string(k));
  }
  // The broker reports the loss, and then the directory of the new log.
  void lose_log(int32_t id, const std::string& topic) {
    const PartitionRegistration* p = test::partition(cluster_, topic);
    if (!p || p->slack == 0 || !cluster_.is_serving(BrokerId(id))) return;
    test::report_lost_log(cluster_, id, topic, 0);
    lost_logs_.emplace_back(id, topic);
  }
  void place_new_logs() {
    for (const auto& [id, topic] : lost_logs_) test::assign_directory(cluster_, id, topic, 0, 0);
  }
  void switch_under_replicated_creation() {
    const bool was = creates_under_replicated(cluster_.image(), cluster_.options);
    test::set_config(cluster_, "", "enable.under.replicated.topic.creation", was ? "false" : "true");
    if (!cluster_.crashed() && creates_under_replicated(cluster_.image(), cluster_.options) == was)
      cluster_.faults.push_back("under-replicated creation isn't switched");
  }
  // Never the last one: a broker without any ends.
  void lose_directory(test::FakeBroker& b) {
    if (b.alive && b.dirs.size() > 1 && b.offline.empty()) b.offline = {b.dirs[chance_.below(2)]};
  }

  std::string about_brokers() const {
    std::string s;
    for (const auto& [id, b] : cluster_.brokers) {
      const BrokerRegistration* known = cluster_.image().broker(id);
      s += " " + std::to_string(id.value) + (b.alive ? " alive" : " dead") +
           (b.wants_shutdown ? " leaving" : "") +
           (!known          ? " unknown"
            : known->fenced ? " fenced"
                            : "") +
           (known && known->in_controlled_shutdown ? " shutting down" : "") + ";";
    }
    return s;
  }

  // All brokers are there: everybody leads and follows, nothing is in progress, no place is empty.
  void expect_in_order() {
    cluster_.image().topics().for_each([&](const Uuid&, const TopicImage& topic) {
      topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
        std::string name = topic.name + "-" + std::to_string(index.value) + " led by " +
                           std::to_string(p.leader.value) + ", replicas";
        for (int32_t id : p.replicas.raw()) name += " " + std::to_string(id);
        name += ", isr";
        for (int32_t id : p.isr.raw()) name += " " + std::to_string(id);
        if (!p.has_leader()) cluster_.faults.push_back(name + " has no leader in the end");
        if (p.is_reassigning()) cluster_.faults.push_back(name + " is still being reassigned");
        if (p.hand_over || (p.slack > 0 && quorum_required_acks(cluster_.image(), topic.name) == 0))
          cluster_.faults.push_back(name + " keeps its slack in the end");
        // A cancellation may leave more replicas than there are brokers.
        const int64_t places = std::ranges::count_if(p.replicas.raw(), [](int32_t id) { return id < 0; });
        const bool all_are_in = p.isr.size() == kBrokers;
        if (static_cast<int64_t>(p.replicas.size() - p.isr.size()) != places || (places && !all_are_in))
          cluster_.faults.push_back(name + " isn't in sync in the end");
      });
    });
  }

  RandomStream chance_;
  test::ClusterInvariants invariants_;
  FakeCluster cluster_;
  bool quorum_acks_ = false;
  std::vector<std::pair<int32_t, std::string>> lost_logs_;  // broker and topic
};

TEST(History, S65_S106_S108_S109_S110_invariants_hold_whatever_happens) {
  test::RareEvents events;
  const uint64_t first = test::number_in("MOLDAU_SEED", 1);
  const uint64_t count = test::number_in("MOLDAU_SEEDS", std::getenv("MOLDAU_SEED") ? 1 : 1000);
  for (uint64_t seed = first; seed < first + count; ++seed) {
    const std::vector<std::string> faults = History(seed, events).run();
    for (const std::string& fault : faults) ADD_FAILURE() << "MOLDAU_SEED=" << seed << ": " << fault;
    if (!faults.empty()) break;
  }
  if (count < 1000) return;
  for (const std::string& event : test::RareEvents::all()) {
    EXPECT_GT(events.counts[event], 0) << "no seed reaches: " << event;
    std::cout << "  " << events.counts[event] << " times: " << event << "\n";
  }
}

TEST(History, S57_S60_a_clean_election_of_a_quorum_topic_keeps_every_committed_record) {
  test::RareEvents events;
  const uint64_t first = test::number_in("MOLDAU_SEED", 1);
  const uint64_t count = test::number_in("MOLDAU_SEEDS", std::getenv("MOLDAU_SEED") ? 1 : 500);
  for (uint64_t seed = first; seed < first + count; ++seed)
    ASSERT_EQ(History(seed, events).with_quorum_acks().run(), std::vector<std::string>())
        << "MOLDAU_SEED=" << seed;
  if (count < 500) return;
  for (const std::string& event : test::RareEvents::of_quorum_acks()) {
    EXPECT_GT(events.counts[event], 0) << "no seed reaches: " << event;
    std::cout << "  " << events.counts[event] << " times: " << event << "\n";
  }
}

class HistoryAtLevel : public testing::TestWithParam<int16_t> {};

// Even seeds upgrade to the latest level halfway.
TEST_P(HistoryAtLevel, InvariantsHold) {
  test::RareEvents events;
  const uint64_t first = test::number_in("MOLDAU_SEED", 1 + 1000 * static_cast<uint64_t>(GetParam()));
  const uint64_t count = test::number_in("MOLDAU_SEEDS", std::getenv("MOLDAU_SEED") ? 1 : 40);
  for (uint64_t seed = first; seed < first + count; ++seed)
    ASSERT_EQ(History(seed, events, GetParam()).run(seed % 2 == 0), std::vector<std::string>())
        << "MOLDAU_SEED=" << seed;
  if (count < 40) return;
  EXPECT_GT(events.counts["a reassignment is completed"], 0);
}

INSTANTIATE_TEST_SUITE_P(Levels, HistoryAtLevel, testing::ValuesIn(test::older_levels()),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace moldau
