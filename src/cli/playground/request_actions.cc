#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>

#include "cli/playground/actions.h"
#include "cli/playground/logins.h"
#include "client/groups.h"
#include "client/socket_wire.h"
#include "io/posix/posix_runtime.h"
#include "operations/admin/reassignments.h"
#include "operations/operate/forced_changes.h"
#include "ports/fault_table.h"

namespace moldau::cli::playground {
namespace {

std::vector<int32_t> running_nodes(const Snapshot& snapshot) {
  std::vector<int32_t> nodes;
  for (int id = 1; id <= snapshot.ports.node_count(); ++id)
    if (snapshot.node(id).state == NodeState::kRunning) nodes.push_back(id);
  return nodes;
}

Status with_cluster(const Running& running, const std::function<Status(client::Cluster&)>& use) {
  std::vector<io::Endpoint> brokers;
  for (const int id : running_nodes(running.snapshot))
    brokers.push_back({"127.0.0.1", static_cast<uint16_t>(running.snapshot.ports.broker_of(id))});
  if (brokers.empty()) return fail(ErrorCode::kBrokerNotAvailable, "no node is running");
  const auto runtime = io::make_posix_runtime({.lanes = 1});
  TRY_ASSIGN(const config::Properties login, read_admin_login(running.folder));
  TRY_ASSIGN(auto security, client::ClientSecurity::load(*runtime, login));
  client::SocketWire wire(*runtime, std::move(security), [&](const auto& done) { runtime->run_until(done); });
  client::Cluster cluster(wire, {.bootstrap = std::move(brokers),
                                 .timeout = running.timeout,
                                 .software_version = "0",
                                 .client_id = std::string(ports::kPlaygroundClientId)});
  return use(cluster);
}

struct LeaderMove {
  std::string topic;
  int32_t partition = 0, node = 0;  // 0: any other
};

Result<int32_t> choose_new_leader(const client::PartitionInfo& partition, int32_t wanted,
                                  const std::vector<int32_t>& running) {
  std::vector<int32_t> candidates = partition.isr;
  candidates.insert(candidates.end(), running.begin(), running.end());
  const auto found = std::ranges::find_if(candidates, [&](int32_t node) {
    return std::ranges::count(running, node) > 0 &&
           (wanted > 0 ? node == wanted : node != partition.leader.value);
  });
  if (found != candidates.end()) return *found;
  return fail(ErrorCode::kBrokerNotAvailable, wanted > 0 ? fmt::format("node {} is not running", wanted)
                                                         : "no other node is running; start three nodes");
}

// A reassignment cannot name a placeholder. Each becomes the stopped node that would fill it, if there is one.
std::vector<int32_t> without_placeholders(std::vector<int32_t> replicas, int node_count) {
  const size_t factor = replicas.size();
  std::erase_if(replicas, [](int32_t id) { return id < 0; });
  for (int32_t node = 1; node <= node_count && replicas.size() < factor; ++node)
    if (std::ranges::count(replicas, node) == 0) replicas.push_back(node);
  return replicas;
}

// The controller would otherwise move the leader back. A node without a replica takes the place of the first one.
Status make_preferred(client::Cluster& cluster, const LeaderMove& move, std::vector<int32_t> replicas) {
  if (replicas.front() == move.node) return {};
  if (const auto at = std::ranges::find(replicas, move.node); at != replicas.end())
    std::iter_swap(replicas.begin(), at);
  replicas.front() = move.node;
  const client::ReassignmentWish wish{move.topic, move.partition, std::move(replicas)};
  TRY_ASSIGN(const auto answers, client::alter_reassignments(cluster, std::span(&wish, 1), true));
  if (answers.front().error != ErrorCode::kNone) return fail(answers.front().error, answers.front().message);
  return {};
}

bool shows_leader(client::Cluster& cluster, int32_t node, const LeaderMove& move) {
  protocol::MetadataRequest request{.allow_auto_topic_creation = false};
  request.topics.emplace().emplace_back().name = move.topic;
  const auto reply = cluster.ask_broker(BrokerId{node}, request);
  if (!reply) return false;
  const auto topics = client::read_topics(reply->message);
  const client::PartitionInfo* partition = client::find_partition(topics, move.topic, move.partition);
  return partition && partition->leader.value == move.node;
}

Status move_leader(const Running& running, client::Cluster& cluster, LeaderMove move) {
  TRY_ASSIGN(const client::TopicInfo topic, client::existing_topic(cluster, move.topic));
  const client::PartitionInfo* partition = topic.partition(move.partition);
  if (!partition)
    return fail(ErrorCode::kUnknownTopicOrPartition,
                fmt::format("topic {} has no partition {}", move.topic, move.partition));
  const std::vector<int32_t> nodes = running_nodes(running.snapshot);
  TRY_ASSIGN(move.node, choose_new_leader(*partition, move.node, nodes));
  TRY(make_preferred(cluster, move,
                     without_placeholders(partition->replicas, running.snapshot.ports.node_count())));
  // An election fails until the node is in sync.
  for (client::Retry retry(cluster);;) {
    TRY(client::ask_for_preferred_leader(cluster, move.topic, move.partition));
    TRY(cluster.learn_brokers());
    if (std::ranges::all_of(nodes, [&](int32_t node) { return shows_leader(cluster, node, move); })) break;
    if (!retry.again(ErrorCode::kLeaderNotAvailable))
      return fail(ErrorCode::kRequestTimedOut, fmt::format("node {} has not become the leader", move.node));
  }
  print(running.out, running.format,
        Table{"leaders", {"topic", "partition", "leader"}, {{move.topic, move.partition, move.node}}});
  return {};
}

struct MemberChoice {
  std::string group, member_id, client_id;
};

Status expire_members(const Running& running, client::Cluster& cluster, const MemberChoice& choice) {
  TRY_ASSIGN(const client::GroupInfo group, client::describe_group(cluster, choice.group));
  Table expired{"members", {"group", "member_id", "client_id"}, {}};
  for (const client::GroupMember& member : group.members) {
    if (!choice.member_id.empty() && member.id != choice.member_id) continue;
    if (!choice.client_id.empty() && member.client_id != choice.client_id) continue;
    TRY(client::remove_member(cluster, group, member.id));
    expired.rows.push_back({group.name, member.id, member.client_id});
  }
  if (expired.rows.empty())
    return fail(ErrorCode::kUnknownMemberId,
                fmt::format("group {} has no {}member", group.name, group.members.empty() ? "" : "such "));
  print(running.out, running.format, expired);
  return {};
}

}  // namespace

void add_request_actions(const AddAction& add) {
  const auto move = std::make_shared<LeaderMove>();
  CLI::App& moving = add("move-leader", "give a partition another leader", [move](const Running& running) {
    return with_cluster(running,
                        [&](client::Cluster& cluster) { return move_leader(running, cluster, *move); });
  });
  moving.add_option("TOPIC", move->topic, "the partition's topic")->required();
  moving.add_option("--partition", move->partition, "the partition's number")->capture_default_str();
  moving.add_option("--to", move->node, "the new leader; default: any other node")
      ->check(CLI::Range(1, kNodeCount));

  const auto choice = std::make_shared<MemberChoice>();
  CLI::App& expiring = add("expire-member", "remove a group's members, as if their sessions had timed out",
                           [choice](const Running& running) {
                             return with_cluster(running, [&](client::Cluster& cluster) {
                               return expire_members(running, cluster, *choice);
                             });
                           });
  expiring.add_option("GROUP", choice->group, "a group of any kind")->required();
  expiring.add_option("--member-id", choice->member_id, "only this member");
  expiring.add_option("--client-id", choice->client_id, "only the members with this client.id");
}

}  // namespace moldau::cli::playground
