// Whole nodes that were never formatted: they make one cluster, find its id in the metadata log, and keep it; and what becomes of
// a cluster some of whose voters have lost their disks. (KIP-1262)
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "log/state/checkpoint_files.h"
#include "protocol/messages/update_features.h"
#include "raft/driver/raft_driver.h"
#include "raft/metadata/metadata_follower.h"
#include "server/format/format_storage.h"
#include "sim/clients/kafka_connection.h"
#include "sim/cluster/node_process.h"
#include "sim/prng.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

const std::string kX = "WFhYWFhYWFhYWFhYWFhYWA", kY = "WVlZWVlZWVlZWVlZWVlZWQ";

class UnformattedNodes : public ::testing::TestWithParam<uint64_t> {
 protected:
  UnformattedNodes() : world_({.seed = GetParam()}) {
    world_.on_log([this](SimNode& node, io::Level, std::string_view, std::string_view line) {
      lines_[&node].emplace_back(line);
    });
  }

  // Voters 1 to `voters`; those of `formatted` are formatted for that cluster before their first start.
  void controllers(int voters, const std::map<int, std::string>& formatted = {},
                   const std::string& release = "moldau-1.0-IV0") {
    for (int id = 1; id <= voters; ++id)
      voters_ += (voters_.empty() ? "" : ",") + std::to_string(id) + "@" + name(id) + ":9093";
    for (int id = 1; id <= voters; ++id) {
      add(id, "broker,controller");
      if (!formatted.contains(id)) continue;
      world_.crash(node(id), Crash::kPowerLoss);
      format(id, formatted.at(id), release);
      start(id);
    }
  }
  void broker(int id) { add(id, "broker"); }
  void formatted_broker(int id, const std::string& cluster) {
    add(id, "broker");
    world_.crash(node(id), Crash::kPowerLoss);
    format(id, cluster, "moldau-1.0-IV0", server::FirstVoters::kConfigured, "broker");
    start(id);
  }
  // A quorum whose voters are in its log: node 1 begins it.
  void dynamic_quorum(const std::string& cluster = kX, const std::string& release = "moldau-1.0-IV0") {
    add(1, "broker,controller");
    world_.crash(node(1), Crash::kPowerLoss);
    format(1, cluster, release, server::FirstVoters::kSelf);
    start(1);
  }
  void observer(int id) { add(id, "broker,controller"); }
  SimNode& node(int id) { return *nodes_.at(id); }
  NodeProcess& process(int id) { return node(id).process<NodeProcess>(); }
  bool is_running(int id) { return node(id).running() && process(id).is_running(); }
  bool all_running() {
    return std::ranges::all_of(nodes_, [this](const auto& entry) { return is_running(entry.first); });
  }
  bool until(const std::function<bool()>& holds, Duration limit = 60s) {
    return world_.run_until(holds, limit);
  }

  MetaProperties properties(int id, const std::string& directory = "/data") {
    const auto text = node(id).disk().read_whole(directory + "/meta.properties");
    return text ? *parse_meta_properties(*text) : MetaProperties{.version = -1};
  }
  // Of all nodes, if they agree.
  std::string common_id() {
    std::set<std::string> ids;
    for (const auto& [id, node] : nodes_) {
      const MetaProperties p = properties(id);
      EXPECT_EQ(p.version, 1) << "node " << id;
      ids.insert(p.cluster_id);
    }
    EXPECT_EQ(ids.size(), 1u);
    return *ids.begin();
  }
  std::string id_in_log(int id) {
    const RaftDriver* raft = process(id).inside().raft;
    const MetadataFollower* follower = process(id).inside().follower;
    return raft && follower ? follower->replay().image().cluster_id().value_or("") : "";
  }
  // That the node's metadata log has, committed or not: the only texts of this length there.
  std::set<std::string> written_ids(int id) {
    std::set<std::string> ids;
    const auto log = node(id).disk().read_whole("/data/__cluster_metadata-0/00000000000000000000.log");
    constexpr size_t kLength = 22;
    for (size_t at = 0; log && at + kLength < log->size(); ++at)
      if ((*log)[at] == static_cast<char>(kLength + 1) && Uuid::parse(log->substr(at + 1, kLength)))
        ids.insert(log->substr(at + 1, kLength));
    return ids;
  }
  Offset log_end(int id) { return process(id).inside().raft->next_offset(); }
  int leader() {
    for (const auto& [id, node] : nodes_)
      if (node->running() && process(id).inside().raft &&
          process(id).inside().raft->quorum().role() == Quorum::Role::kLeader)
        return id;
    return 0;
  }
  void kill(int id) { world_.crash(node(id), Crash::kProcessKill); }
  void start(int id) { world_.start(node(id)); }
  void wipe(int id) {
    ASSERT_FALSE(node(id).running());
    ASSERT_TRUE(node(id).disk().remove_all("/data"));
  }
  void remove_metadata_log(int id) {
    ASSERT_FALSE(node(id).running());
    ASSERT_TRUE(node(id).disk().remove_all("/data/__cluster_metadata-0"));
  }
  const ClusterImage& image(int id) { return process(id).inside().follower->replay().image(); }
  int64_t times_said(int id, std::string_view text) {
    return std::ranges::count_if(lines_[&node(id)],
                                 [&](const std::string& line) { return line.find(text) != line.npos; });
  }
  bool said(int id, std::string_view text) { return times_said(id, text) > 0; }
  static std::string name(int id) { return "node" + std::to_string(id); }

  SimWorld world_;
  std::map<int, SimNode*> nodes_;
  std::map<SimNode*, std::vector<std::string>> lines_;
  config::Properties more_;

 private:
  config::Properties properties_of(int id, const std::string& roles) const {
    auto properties = single_node_properties(name(id));
    properties["node.id"] = std::to_string(id);
    properties["controller.quorum.voters"] = voters_;
    properties["process.roles"] = roles;
    const std::string clients = "PLAINTEXT://" + name(id) + ":9092",
                      others = "CONTROLLER://" + name(id) + ":9093";
    properties["listeners"] = roles == "broker" ? clients : clients + "," + others;
    properties["broker.session.timeout.ms"] = "3000";
    properties["broker.heartbeat.interval.ms"] = "500";
    for (const auto& [key, value] : more_) properties[key] = value;
    if (voters_.empty()) {  // they are in the log
      properties.erase("controller.quorum.voters");
      properties["controller.quorum.bootstrap.servers"] = name(1) + ":9093";
    }
    return properties;
  }
  void add(int id, const std::string& roles) {
    nodes_[id] = &world_.add_node(name(id),
                                  [properties = properties_of(id, roles)](io::Runtime& runtime) {
                                    return std::make_unique<NodeProcess>(runtime, properties);
                                  },
                                  {.isolation = kIsolated});
  }
  void format(int id, const std::string& cluster, const std::string& release,
              server::FirstVoters voters = server::FirstVoters::kConfigured,
              const std::string& roles = "broker,controller") {
    struct Dice final : io::Random {
      explicit Dice(uint64_t seed) : prng(seed, "format") {}
      uint64_t next() override { return prng.next(); }
      Prng prng;
    } dice(static_cast<uint64_t>(id));
    server::FormatRequest request{.cluster_id = cluster, .first_voters = voters};
    request.release = release;
    ASSERT_TRUE(server::choose_metadata_version(request));
    const auto options = server::parse_node_options(properties_of(id, roles));
    ASSERT_TRUE(server::format_storage(node(id).disk(), dice, *options, request, 1'767'225'600'000));
  }

  std::string voters_;
};

TEST_P(UnformattedNodes, S24_S33_S44_three_make_one_cluster_and_keep_its_id) {
  controllers(3);
  ASSERT_TRUE(until([&] { return all_running(); }));
  const std::string id = common_id();
  EXPECT_EQ(id.size(), 22u);
  EXPECT_NE(id[0], '-');
  for (int n = 1; n <= 3; ++n) EXPECT_EQ(id_in_log(n), id) << n;
  for (int n = 1; n <= 3; ++n) kill(n);
  for (int n = 1; n <= 3; ++n) start(n);
  ASSERT_TRUE(until([&] { return all_running(); }));
  EXPECT_EQ(common_id(), id);
}

TEST_P(UnformattedNodes, S45_S47_S48_a_broker_waits_for_the_controllers_and_takes_their_id) {
  controllers(3);
  ASSERT_TRUE(until([&] { return all_running(); }));
  const std::string id = common_id();
  for (int n = 1; n <= 3; ++n) kill(n);
  broker(4);
  EXPECT_FALSE(until([&] { return is_running(4); }, 12s));
  EXPECT_EQ(properties(4).version, 2) << "it waits, and nothing else";
  EXPECT_EQ(id_in_log(4), "");
  EXPECT_TRUE(said(4, "waits for the cluster id"));
  for (int n = 1; n <= 3; ++n) start(n);
  ASSERT_TRUE(until([&] { return is_running(4); }));
  EXPECT_EQ(properties(4).cluster_id, id);
  EXPECT_EQ(properties(4).version, 1);
}

TEST_P(UnformattedNodes, two_of_three_begin_nothing_and_say_whom_they_miss) {
  controllers(3);
  kill(3);
  EXPECT_FALSE(until([&] { return leader() != 0; }, 30s));
  EXPECT_TRUE(said(1, "no response from 3@node3:9093"));
  EXPECT_TRUE(said(1, "Start the missing voters"));
  EXPECT_FALSE(said(1, "permanently lost"));
  EXPECT_EQ(properties(1).version, 2);
  start(3);
  EXPECT_TRUE(until([&] { return all_running(); }));
}

TEST_P(UnformattedNodes, S33_an_id_that_a_leader_wrote_and_nobody_committed_is_left_nowhere) {
  controllers(3);
  // From the moment at which it is in the leader's log on, nobody else hears of it.
  int first = 0;
  ASSERT_TRUE(until([&] {
    first = leader();
    return first != 0 && !written_ids(first).empty();
  }));
  world_.network().isolate(node(first).host());
  const std::string lost = *written_ids(first).begin();
  EXPECT_EQ(properties(first).version, 2);
  const int second = first % 3 + 1, third = second % 3 + 1;
  ASSERT_TRUE(until([&] { return is_running(second) && is_running(third); }));
  const std::string id = properties(second).cluster_id;
  EXPECT_NE(id, lost) << "the next leader makes up another one";
  for (const int again : {0, 1}) {  // its log still has the first
    if (again) kill(first), start(first);
    EXPECT_FALSE(until([&] { return is_running(first); }, 5s));
    EXPECT_EQ(written_ids(first), std::set<std::string>{lost});
    EXPECT_EQ(properties(first).version, 2);
  }
  world_.network().heal_all();
  ASSERT_TRUE(until([&] { return all_running(); }));
  EXPECT_EQ(common_id(), id);
  for (int n = 1; n <= 3; ++n) {
    EXPECT_EQ(id_in_log(n), id) << n;
    EXPECT_EQ(written_ids(n), std::set<std::string>{id}) << n;
  }
}

// Two of five were formatted apart, and are gone when one that was not has to say what cluster this is.
TEST_P(UnformattedNodes, S49_a_leader_that_two_clusters_were_named_to_refuses_with_both) {
  controllers(5, {{1, kX}, {2, kY}});
  for (const auto& [one, other] :
       {std::pair{3, 4}, {3, 5}, {4, 5}})  // nobody of them has heard all, so nobody is elected
    world_.network().cut_both(node(one).host(), node(other).host());
  const auto hints = [&](int n) {
    const RaftDriver* raft = process(n).inside().raft;
    return raft ? raft->cluster().hints().size() : 0;
  };
  ASSERT_TRUE(until([&] { return hints(3) == 2 && hints(4) == 2 && hints(5) == 2; }));
  ASSERT_EQ(leader(), 0);
  kill(1);
  kill(2);
  world_.network().heal_all();
  int refuses = 0;
  ASSERT_TRUE(until([&] {
    for (const int n : {3, 4, 5})
      if (process(n).failure()) refuses = n;
    return refuses != 0;
  }));
  EXPECT_EQ(process(refuses).failure()->message, "voter 1 was formatted for cluster " + kX +
                                                     ", voter 2 was formatted for cluster " + kY +
                                                     ". Empty the directories of the one that is wrong, or "
                                                     "format this node for the cluster that is right: "
                                                     "moldau storage format --cluster-id ID --config FILE");
  for (const int n : {3, 4, 5}) {
    EXPECT_EQ(properties(n).version, 2);
    EXPECT_TRUE(written_ids(n).empty()) << "nothing was begun";
  }
}

TEST_P(UnformattedNodes, one_that_was_formatted_says_what_it_waits_for) {
  controllers(3, {{1, kX}, {2, kX}, {3, kX}});
  ASSERT_TRUE(until([&] { return all_running(); }));
  for (const int n : {1, 2, 3}) kill(n);
  broker(4);
  start(1);
  lines_.clear();
  EXPECT_FALSE(until([&] { return is_running(1); }, 11s));
  EXPECT_EQ(times_said(1, "waits for a leader of the metadata quorum: "), 2);
  EXPECT_EQ(times_said(1, "; no response from 2@node2:9093, 3@node3:9093"), 2);
  EXPECT_EQ(times_said(4, "waits for the cluster id from the metadata log: no"), 2);
  start(2);
  ASSERT_TRUE(until([&] { return is_running(1) && is_running(4); }));
  lines_.clear();
  until([] { return false; }, 11s);
  EXPECT_FALSE(said(1, "waits for")) << "it has started";
}

TEST_P(UnformattedNodes, S49_a_broker_of_another_cluster_says_both_ids) {
  controllers(3, {{1, kX}, {2, kX}, {3, kX}});
  ASSERT_TRUE(until([&] { return all_running(); }));
  formatted_broker(4, kY);
  const auto both = [&](const std::string& before) {
    for (int n = 1; n <= 3; ++n)
      if (said(4, before + name(n) + ":9093 belongs to cluster " + kX + ", this node to cluster " + kY))
        return true;
    return false;
  };
  ASSERT_TRUE(until([&] { return both(""); }, 10s));
  EXPECT_TRUE(said(4, "restore cluster.id in meta.properties"));
  EXPECT_TRUE(said(4, "or start it with empty directories"));
  EXPECT_TRUE(until([&] { return both("waits for a leader of the metadata quorum: "); }, 10s));
  EXPECT_FALSE(is_running(4));
  EXPECT_EQ(properties(4).cluster_id, kY);
}

TEST_P(UnformattedNodes, S26_a_broker_with_a_copied_directory_says_whose_it_is) {
  controllers(1);
  broker(2);
  broker(3);
  ASSERT_TRUE(until([&] { return all_running(); }));
  kill(3);
  MetaProperties copied = properties(2);
  copied.node_id = 3;
  ASSERT_TRUE(node(3).disk().replace("/data/meta.properties", as_bytes(format_meta_properties(copied))));
  start(3);
  const std::string why = "broker 3 has a directory with directory.id=" + copied.directory_id->text() +
                          ", which broker 2 is registered with: one directory is a copy of the other";
  EXPECT_TRUE(until([&] { return said(3, "not registered: " + why); }, 20s));
  EXPECT_TRUE(said(1, "refused to register broker 3: " + why));
  kill(3);
  copied.directory_id.reset();  // as it is told
  ASSERT_TRUE(node(3).disk().replace("/data/meta.properties", as_bytes(format_meta_properties(copied))));
  start(3);
  EXPECT_TRUE(until([&] { return is_running(3); }));
}

TEST_P(UnformattedNodes, S44_voters_that_were_formatted_without_an_id_make_one) {
  controllers(3, {{1, ""}, {2, ""}});
  ASSERT_TRUE(until([&] { return all_running(); }));
  const std::string id = common_id();
  EXPECT_EQ(id.size(), 22u);
  for (int n = 1; n <= 3; ++n) EXPECT_EQ(id_in_log(n), id) << n;
}

TEST_P(UnformattedNodes, S44_a_quorum_whose_voters_are_in_its_log_makes_the_id_too) {
  dynamic_quorum("");
  broker(2);
  ASSERT_TRUE(until([&] { return all_running(); }));
  EXPECT_EQ(common_id(), id_in_log(1));
}

TEST_P(UnformattedNodes, S33_S35_whatever_is_killed_while_they_begin_there_is_one_id) {
  controllers(3);
  Prng prng(GetParam(), "kills");
  std::set<std::string> ids;
  for (int i = 0; i < 60; ++i) {
    const int victim = 1 + static_cast<int>(prng.below(3));
    world_.run_for(std::chrono::milliseconds(prng.below(60)));
    if (node(victim).running())
      world_.crash(node(victim), prng.chance(50) ? Crash::kProcessKill : Crash::kPowerLoss);
    else
      start(victim);
    for (int n = 1; n <= 3; ++n)
      if (const std::string id = properties(n).cluster_id; !id.empty()) ids.insert(id);
    ASSERT_LE(ids.size(), 1u) << "after " << i;
  }
  for (int n = 1; n <= 3; ++n)
    if (!node(n).running()) start(n);
  ASSERT_TRUE(until([&] { return all_running(); }));
  const std::string id = common_id();
  EXPECT_TRUE(ids.empty() || ids.contains(id));
  for (int n = 1; n <= 3; ++n) EXPECT_EQ(id_in_log(n), id) << n;
}

TEST_P(UnformattedNodes, S47_nothing_is_registered_before_the_directories_have_the_id) {
  controllers(1);
  // The first is that without the id.
  node(1).disk().inject({.call = DiskCall::kRename, .path_part = "meta.properties", .skip = 1});
  ASSERT_TRUE(until([&] { return process(1).failure().has_value(); }));
  const std::string id = id_in_log(1);
  EXPECT_NE(id, "");
  EXPECT_EQ(process(1).inside().follower->replay().image().brokers().size(), 0u);
  EXPECT_EQ(properties(1).version, 2);
  world_.crash(node(1), Crash::kProcessKill);
  node(1).disk().clear_faults();
  start(1);
  ASSERT_TRUE(until([&] { return all_running(); }));
  EXPECT_EQ(common_id(), id) << "found again";
}

TEST_P(UnformattedNodes, S48_a_start_that_takes_too_long_ends) {
  more_["server.max.startup.time.ms"] = "3000";
  controllers(3);
  world_.crash(node(3), Crash::kProcessKill);
  ASSERT_TRUE(until([&] { return process(1).failure() && process(2).failure(); }));
  EXPECT_NE(process(1).failure()->message.find(
                "hasn't started within server.max.startup.time.ms=3000: it waits for"),
            std::string::npos)
      << process(1).failure()->message;
}

// Those with the wiped disks have no say before they have heard the one with the data.
TEST_P(UnformattedNodes, wiped_voters_dont_outvote_the_one_that_has_the_data) {
  controllers(3);
  ASSERT_TRUE(until([&] { return all_running(); }));
  const std::string id = common_id();
  for (const int wiped : {1, 2}) {
    std::vector<int> order{1, 2, 3};
    do {
      SCOPED_TRACE(::testing::Message() << wiped << " wiped, started " << order[0] << order[1] << order[2]);
      ASSERT_TRUE(
          until([&] { return leader() != 0 && log_end(1) == log_end(3) && log_end(2) == log_end(3); }));
      const Offset end = log_end(3);
      for (int n = 1; n <= 3; ++n) kill(n);
      for (int n = 1; n <= wiped; ++n) wipe(n);
      for (const int n : order) {
        start(n);
        until([&] { return leader() != 0; }, 5s);
        // With all that was committed, or not at all.
        const int now = leader();
        ASSERT_TRUE(!now || log_end(now) >= end) << "node " << now << " leads";
      }
      ASSERT_TRUE(until([&] { return all_running(); }, 120s));
      ASSERT_EQ(common_id(), id);
    } while (std::ranges::next_permutation(order).found);
  }
}

// They may be killed again before they have the whole log.
TEST_P(UnformattedNodes, wiped_voters_that_are_killed_again_dont_outvote_it_either) {
  controllers(3);
  ASSERT_TRUE(until([&] { return all_running(); }));
  const std::string id = common_id();
  Prng prng(GetParam(), "wipes");
  for (int round = 0; round < 20; ++round) {
    SCOPED_TRACE(round);
    ASSERT_TRUE(until([&] { return leader() != 0 && log_end(1) == log_end(3) && log_end(2) == log_end(3); }));
    const Offset end = log_end(3);
    for (int n = 1; n <= 3; ++n) kill(n);
    const int intact = 1 + static_cast<int>(prng.below(3));
    for (int n = 1; n <= 3; ++n)
      if (n != intact && prng.chance(70)) wipe(n);
    for (int i = 0; i < 40; ++i) {
      const int n = 1 + static_cast<int>(prng.below(3));
      if (!node(n).running())
        start(n);
      else if (prng.chance(60))
        world_.crash(node(n), prng.chance(50) ? Crash::kProcessKill : Crash::kPowerLoss);
      world_.run_for(std::chrono::milliseconds(prng.below(prng.chance(20) ? 3000 : 80)));
      const int now = leader();
      ASSERT_TRUE(!now || log_end(now) >= end) << "node " << now << " leads";
    }
    for (int n = 1; n <= 3; ++n)
      if (!node(n).running()) start(n);
    ASSERT_TRUE(until([&] { return all_running(); }, 120s));
    ASSERT_EQ(common_id(), id);
  }
}

// Its directories would make it a voter like any other after a kill.
TEST_P(UnformattedNodes, a_wiped_voter_is_unformatted_until_it_has_all_that_is_committed) {
  more_["controller.quorum.fetch.max.bytes"] = "200";  // many pieces
  controllers(3);
  for (const int n : {4, 5, 6}) broker(n);  // their registrations put records between the id and the end
  ASSERT_TRUE(until([&] { return all_running(); }));
  const std::string id = common_id();
  kill(1);
  wipe(1);
  ASSERT_TRUE(until([&] { return leader() > 1 && process(leader()).inside().raft->high_watermark(); }));
  const Offset committed = *process(leader()).inside().raft->high_watermark();
  for (const int n : {2, 3})  // it replays faster than it fetches
    world_.network().set_latency(node(n).host(), node(1).host(), 50ms);
  start(1);
  bool had_the_id = false;
  ASSERT_TRUE(until([&] {
    if (!process(1).inside().raft) return false;
    had_the_id |= id_in_log(1) == id && log_end(1) < committed;
    return properties(1).version == 1;
  }));
  EXPECT_TRUE(had_the_id);
  EXPECT_GE(log_end(1), committed);
  EXPECT_EQ(properties(1).cluster_id, id);
}

TEST_P(UnformattedNodes, S38_S42_one_that_was_formatted_gives_the_others_its_id) {
  controllers(3, {{2, kX}});
  ASSERT_TRUE(until([&] { return all_running(); }));
  EXPECT_EQ(common_id(), kX);
  for (int n = 1; n <= 3; ++n) EXPECT_EQ(id_in_log(n), kX) << n;
}

TEST_P(UnformattedNodes, S42_two_that_were_formatted_give_the_third_their_id) {
  controllers(3, {{1, kX}, {3, kX}});
  ASSERT_TRUE(until([&] { return all_running(); }));
  EXPECT_EQ(common_id(), kX);
}

TEST_P(UnformattedNodes, S31_S45_at_a_level_without_the_record_they_take_the_leaders_id) {
  controllers(3, {{2, kX}}, "4.4-IV2");
  ASSERT_TRUE(until([&] { return all_running(); }));
  kill(2);  // a voter that started empty now states the id, and checks the registration
  broker(4);
  ASSERT_TRUE(until([&] { return is_running(4); }));
  EXPECT_EQ(common_id(), kX);
  EXPECT_EQ(id_in_log(4), "");
  EXPECT_EQ(image(4).metadata_version().name, "4.4-IV2");
}

TEST_P(UnformattedNodes, S45_a_broker_joins_at_the_lowest_level) {
  controllers(1, {{1, kX}}, "3.3-IV3");
  broker(2);
  ASSERT_TRUE(until([&] { return all_running(); }));
  EXPECT_EQ(common_id(), kX);
}

TEST_P(UnformattedNodes, S45_an_observer_joins_a_dynamic_quorum_at_a_level_without_the_record) {
  dynamic_quorum(kX, "4.4-IV2");
  observer(2);
  ASSERT_TRUE(until([&] { return all_running(); }));
  EXPECT_EQ(common_id(), kX);
}

TEST_P(UnformattedNodes, S45_whatever_is_killed_while_they_take_the_leaders_id_there_is_one_id) {
  controllers(3, {{1, kX}}, "4.4-IV2");
  broker(4);
  Prng random(GetParam());
  ASSERT_TRUE(until([&] { return leader() != 0; }));
  for (int round = 0; round < 8; ++round) {
    until([] { return false; }, std::chrono::milliseconds(1) * random.below(40));
    const int victim = 1 + static_cast<int>(random.below(4));
    kill(victim);
    start(victim);
  }
  ASSERT_TRUE(until([&] { return all_running(); }));
  EXPECT_EQ(common_id(), kX);
}

TEST_P(UnformattedNodes, S49_two_that_were_formatted_apart_refuse_each_other) {
  controllers(3, {{1, kX}, {2, kY}});
  ASSERT_TRUE(until([&] { return is_running(3); }));
  EXPECT_EQ(properties(1).cluster_id, kX);
  EXPECT_EQ(properties(2).cluster_id, kY);
  const std::string id = properties(3).cluster_id;
  EXPECT_TRUE(id == kX || id == kY) << "that of the one that it voted for";
  const int other = id == kX ? 2 : 1;
  EXPECT_FALSE(is_running(other));
  ASSERT_TRUE(until([&] {
    return said(1, "node 2 belongs to cluster " + kY + ", this node to cluster " + kX) &&
           said(2, "node 1 belongs to cluster " + kX + ", this node to cluster " + kY);
  }));
}

TEST_P(UnformattedNodes, S45_nodes_that_join_a_quorum_with_voters_in_its_log_need_no_formatting) {
  dynamic_quorum();
  broker(2);
  observer(3);
  ASSERT_TRUE(until([&] { return all_running(); }));
  EXPECT_EQ(common_id(), kX);
}

TEST_P(UnformattedNodes, S48_a_quorum_that_nobody_has_begun_is_waited_for_with_the_way_out) {
  observer(1);
  EXPECT_FALSE(until([&] { return is_running(1); }, 12s));
  EXPECT_TRUE(said(1, "moldau storage format --standalone --cluster-id ID"));
  EXPECT_EQ(properties(1).version, 2);
}

TEST_P(UnformattedNodes, S41_a_single_one_begins_by_itself) {
  controllers(1);
  ASSERT_TRUE(until([&] { return all_running(); }));
  EXPECT_EQ(id_in_log(1), common_id());
}

TEST_P(UnformattedNodes, TwoOfThreeFormattedVotersStartWithoutTheThird) {
  controllers(3, {{1, kX}, {2, kX}, {3, kX}});
  kill(3);
  EXPECT_TRUE(until([&] { return is_running(1) && is_running(2); }));
}

TEST_P(UnformattedNodes, VoterWhoseMetadataLogWasRemovedElectsNoStaleVoter) {
  controllers(3, {{1, kX}, {2, kX}, {3, kX}});
  ASSERT_TRUE(until([&] { return all_running(); }));
  kill(3);
  broker(4);  // only voters 1 and 2 have its registration
  ASSERT_TRUE(until([&] { return is_running(4); }));
  for (const int n : {1, 2, 4}) kill(n);
  remove_metadata_log(2);
  start(3);
  for (int starts = 0; starts < 2; ++starts) {
    if (starts > 0) kill(2);
    start(2);
    EXPECT_FALSE(until([&] { return leader() != 0; }, 10s));
  }
  EXPECT_TRUE(said(2, "__cluster_metadata-0 was removed"));
  start(1);
  ASSERT_TRUE(until([&] { return is_running(1) && is_running(2) && is_running(3); }));
  for (int n = 1; n <= 3; ++n) EXPECT_TRUE(image(n).broker(BrokerId(4))) << n;
  // It has caught up, and votes like any other.
  for (int n = 1; n <= 3; ++n) kill(n);
  start(2), start(3);
  EXPECT_TRUE(until([&] { return leader() != 0; }));
}

TEST_P(UnformattedNodes, DynamicVoterWhoseMetadataLogWasRemovedVotesOnlyAfterCatchingUp) {
  dynamic_quorum();
  more_["controller.quorum.auto.join.enable"] = "true";
  observer(2), observer(3);
  ASSERT_TRUE(
      until([&] { return all_running() && process(3).inside().raft->quorum().voters().size() == 3; }));
  world_.run_for(1s);
  for (int n = 1; n <= 3; ++n) kill(n);
  remove_metadata_log(2);
  start(2), start(3);
  EXPECT_FALSE(until([&] { return leader() != 0; }, 10s));
  start(1);
  ASSERT_TRUE(until([&] { return all_running(); }));
  kill(1);
  EXPECT_TRUE(until([&] { return leader() != 0; }));
}

TEST_P(UnformattedNodes, RegistrationsAreCompletedAfterAnUpgradeFromTheLowestLevel) {
  controllers(1, {{1, kX}}, "3.3-IV3");
  ASSERT_TRUE(until([&] { return all_running(); }));
  const BrokerEpoch epoch = image(1).broker(BrokerId(1))->epoch;
  ASSERT_TRUE(image(1).broker(BrokerId(1))->log_dirs.empty());
  protocol::UpdateFeaturesRequest request;
  request.feature_updates.push_back({.feature = kMetadataVersionFeature,
                                     .max_version_level = kLatestKafkaMetadataVersion,
                                     .upgrade_type = 1});
  SimNode& client = world_.add_node("client");
  client.post([&] {
    KafkaConnection::open(client.runtime(), *client.runtime().lanes().front(), {name(1), 9092},
                          [&](const std::shared_ptr<KafkaConnection>& connection) {
                            connection->call(request, 1, [connection](const auto&) {});
                          });
  });
  ASSERT_TRUE(until([&] { return !image(1).broker(BrokerId(1))->log_dirs.empty(); }));
  EXPECT_EQ(image(1).broker(BrokerId(1))->epoch, epoch);
  EXPECT_TRUE(image(1).is_active(BrokerId(1)));
  EXPECT_TRUE(image(1).controllers().contains(BrokerId(1)));
  const Offset end = log_end(1);
  world_.run_for(10s);
  EXPECT_LE(log_end(1), end + int64_t{1}) << "at most the cordoned directories follow";
}

INSTANTIATE_TEST_SUITE_P(Seeds, UnformattedNodes, ::testing::Range<uint64_t>(1, 6));

}  // namespace
}  // namespace moldau::sim
