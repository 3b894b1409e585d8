#include "sim/recovery/lost_quorum.h"

#include <fmt/format.h>

#include "raft/driver/raft_directory.h"
#include "server/recovery/quorum_recovery.h"
#include "server/recovery/read_node.h"
#include "sim/invariants/allowances.h"

namespace moldau::sim {
namespace {

using Node = ClusterWorld::Node;

// All that the clients of a run have asked for, and do not ask for again.
std::string requested_state(const ClusterImage& image) {
  std::string text;
  image.topics().for_each([&](const Uuid& id, const TopicImage& topic) {
    text += fmt::format("{} {}\n", id.text(), topic.partitions.size());
  });
  image.configs().for_each([&](const ConfigResource& resource, const ConfigValues& values) {
    values.for_each([&](const std::string& key, const std::string& value) {
      if (!key.contains("throttled") && resource.name != "-1")  // those are automatic healing's
        text += fmt::format("{} {}={}\n", resource.name, key, value);
    });
  });
  return text;
}

class QuorumLoss final : io::Random {
 public:
  explicit QuorumLoss(ClusterWorld& cluster)
      : cluster_(cluster), dice_(cluster.world().faults()), newest_(*cluster.invariants().image()) {}

  Status run() {
    for (Node& node : cluster_.nodes()) {
      cluster_.crash(node, node.must_lose_power ? Crash::kPowerLoss : Crash::kProcessKill);
      node.machine->disk().clear_faults();
    }
    server::RecoveryRequest request;
    TRY_ASSIGN(const int survivor, dice_.chance(30) ? Result<int>(0) : choose_survivor());
    if (survivor == 0) request.backup = older_backup();
    for (Node& node : cluster_.nodes()) {
      if (node.is_controller && node.id != survivor)
        node.machine->disk().erase(raft_directory(cluster_.plan().metadata_dir()));
      cluster_.invariants().lost_metadata_log(node.id);
      TRY_ASSIGN(request.nodes.emplace_back(), read(node));
      // A recovery would bring a deleted topic back.
      if (std::erase_if(request.nodes.back().logs,
                        [&](const ListedLog& log) { return !newest_.topic(log.id.topic_id); }) > 0)
        allow(cluster_.rare(), Allowance::kOutdatedMetadata);
    }
    Node& chosen = any_voter();
    const server::NodeOptions options = server::parse_node_options(chosen.properties).value();
    const WallMs now = cluster_.latest_wall_ms();
    TRY_ASSIGN(const server::RecoveryPlan plan, server::plan_recovery(options, request, *this, now));
    cluster_.note("recovery: a new quorum",
                  fmt::format("on node {}, from offset {} of {}", chosen.id, plan.source.image.offset().value,
                              newest_.offset().value));
    if (request.backup) cluster_.rare().met("recovery: from a backup");
    if (plan.source.image.offset() < newest_.offset())
      cluster_.rare().met("recovery: committed metadata is lost");
    TRY(server::install_recovery(chosen.machine->disk(), *this, options, plan, now));
    return {};
  }

 private:
  uint64_t next() override { return dice_.next(); }
  Node& any_voter() { return *cluster_.by_id(static_cast<int>(dice_.between(1, 3))); }

  static Result<NodeBackup> read(Node& node) {
    TRY_ASSIGN(
        server::StoppedNode stopped,
        server::read_stopped_node(node.machine->disk(), server::parse_node_options(node.properties).value()));
    return std::move(stopped.backup);
  }

  bool is_recent(const ClusterImage& image) {
    if (requested_state(image) == requested_state(newest_)) return true;
    allow(cluster_.rare(), Allowance::kOutdatedMetadata);
    return false;
  }

  // The id of the voter that keeps its metadata log; 0: none.
  Result<int> choose_survivor() {
    Node& voter = any_voter();
    TRY_ASSIGN(const NodeBackup copy, read(voter));
    return is_recent(copy.image) ? voter.id : 0;
  }

  NodeBackup older_backup() {
    const auto& images = cluster_.invariants().images();
    auto image = images.rbegin();
    for (int64_t steps = dice_.between(0, 40);
         steps > 0 && std::next(image) != images.rend() && is_recent(std::next(image)->second); --steps)
      ++image;
    return {.node = BrokerId(1),
            .cluster_id = kSimulatedClusterId,
            .image = image->second,
            .voters = {BrokerId(1), BrokerId(2), BrokerId(3)}};
  }

  ClusterWorld& cluster_;
  Prng& dice_;
  const ClusterImage newest_;
};

}  // namespace

void lose_and_recover_quorum(ClusterWorld& cluster) {
  for (const auto& [id, ledger] : cluster.invariants().partitions())
    if (cluster.plan().peril != DiskPeril::kAnyLoss && ledger.has_diverged_log())
      return allow(cluster.rare(), Allowance::kDivergedLog);
  if (const Status done = QuorumLoss(cluster).run(); !done)
    cluster.report().violate("quorum recovery", done.error().message);
}

}  // namespace moldau::sim
