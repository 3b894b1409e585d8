// For tests: several RaftDrivers on simulated disks.
#pragma once
#include "raft/driver/testdata/counting_node.h"
#include "raft/driver/testdata/direct_peers.h"

namespace moldau::test {

enum class VotersIn { kConfiguration, kLog };

class QuorumOfDrivers {
 public:
  QuorumOfDrivers(uint64_t seed, int voters, int observers, CountingOptions options,
                  VotersIn where = VotersIn::kConfiguration)
      : world_({.seed = seed}), network_(world_), options_(std::move(options)) {
    for (int i = 1; i <= voters; ++i)
      voters_.push_back(where == VotersIn::kLog ? dynamic_voter(i)
                                                : VoterNode{{BrokerId(i), {}}, endpoint(i)});
    if (where == VotersIn::kLog) {
      options_.first_voters = VoterSet(std::exchange(voters_, {}));
      for (int i = 1; i <= voters + observers; ++i) options_.raft.bootstrap.push_back(endpoint(i).front());
    }
    for (int i = 1; i <= voters + observers; ++i) {
      nodes_.push_back(&world_.add_node("n" + std::to_string(i),
                                        [this, i](io::Runtime& r) { return make(i, r); }, {.lanes = 1}));
      network_.set_servers_node(i, *nodes_.back());
    }
  }

  static VoterNode dynamic_voter(int number) {
    return {key_of(number), endpoint(number), kStaticKraftVersion, kDynamicKraftVersion};
  }
  static ReplicaKey key_of(int number) { return {BrokerId(number), Uuid{77, static_cast<uint64_t>(number)}}; }
  // By the log of the one that leads; empty: nobody does.
  VoterSet voters() {
    const int number = leader();
    return number ? process(number).raft()->voter_history().voters() : VoterSet();
  }
  // Asks the leader to make the node a voter, or to take its vote away; `done` hears the outcome.
  void change(
      int number, bool add, const std::function<void(Status)>& done = [](const Status&) {}) {
    const int at = leader();
    if (!at) return;
    node(at).post([this, at, number, add, done] {
      if (!open(at)) return;
      if (add)
        process(at).raft()->add_voter(dynamic_voter(number), true, done);
      else
        process(at).raft()->remove_voter(key_of(number), done);
    });
  }

  sim::SimWorld& world() { return world_; }
  DirectNetwork& network() { return network_; }
  int size() const { return static_cast<int>(nodes_.size()); }
  sim::SimNode& node(int number) { return *nodes_[static_cast<size_t>(number) - 1]; }
  CountingNode& process(int number) { return node(number).process<CountingNode>(); }
  bool open(int number) { return node(number).running() && process(number).raft(); }

  int leader() {
    int found = 0;
    for (int i = 1; i <= size(); ++i)
      if (open(i) && process(i).leads() &&
          (!found || process(i).raft()->leader().epoch > process(found).raft()->leader().epoch))
        found = i;
    return found;
  }
  // Everybody who runs has all that anybody heard.
  bool all_have_all() {
    for (int i = 1; i <= size(); ++i)
      if (!open(i) || process(i).list() != oracle.committed) return false;
    return true;
  }
  std::string state() {
    std::string out;
    for (int i = 1; i <= size(); ++i) {
      out += "\nn" + std::to_string(i) + ": ";
      if (!open(i)) {
        out += "isn't there";
        continue;
      }
      const Quorum& quorum = process(i).raft()->quorum();
      out += "role " + std::to_string(static_cast<int>(quorum.role())) + ", epoch " +
             std::to_string(quorum.epoch().value) + ", leader " +
             std::to_string(quorum.leader().leader.value) + ", log end " +
             std::to_string(process(i).raft()->next_offset().value) + ", voters";
      for (const BrokerId id : quorum.voters().ids()) out += " " + std::to_string(id.value);
      if (quorum.is_leaving()) out += ", leaving";
    }
    return out;
  }
  void restart_missing() {
    for (int i = 1; i <= size(); ++i)
      if (!node(i).running()) world_.start(node(i));
  }

  Oracle oracle;
  bool hosts_unknown = false;  // nodes that start from now on have no host in their own endpoints

 private:
  static std::vector<VoterEndpoint> endpoint(int number) {
    return {{"CONTROLLER", "n" + std::to_string(number), static_cast<uint16_t>(number)}};
  }
  std::unique_ptr<sim::Process> make(int number, io::Runtime& runtime) {
    CountingOptions options = options_;
    options.raft.node_id = BrokerId(number);
    options.raft.directory_id = key_of(number).directory_id;
    options.raft.listener = "CONTROLLER";
    options.raft.cluster_id = "c";
    options.raft.voters = VoterSet(voters_);
    options.raft.own_endpoints = endpoint(number);
    if (hosts_unknown) options.raft.own_endpoints.front().host.clear();
    options.raft.peers = &peers_.emplace(number, DirectPeers(network_, number)).first->second;
    network_.gone(number);
    options.on_open = [this, number](CountingNode& node) {
      Served& served = served_[number];
      served.log = std::make_unique<MetadataLogServer>(node.runtime(), *node.raft());
      served.voting = std::make_unique<VotingServer>(node.runtime(), *node.raft());
      node.raft()->add_listener(*served.log);
      network_.serve(number, {served.log.get(), served.voting.get(), node.raft()});
    };
    return std::make_unique<CountingNode>(runtime, oracle, options);
  }

  struct Served {
    std::unique_ptr<MetadataLogServer> log;
    std::unique_ptr<VotingServer> voting;
  };
  sim::SimWorld world_;
  DirectNetwork network_;
  CountingOptions options_;
  std::vector<VoterNode> voters_;
  std::map<int, DirectPeers> peers_;
  std::map<int, Served> served_;
  std::vector<sim::SimNode*> nodes_;
};

}  // namespace moldau::test
