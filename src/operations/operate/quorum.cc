#include "operations/operate/quorum.h"

#include <fmt/format.h>

#include "metadata/topic_names.h"
#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/remove_raft_voter.h"
#include "protocol/messages/unregister_controller.h"

namespace moldau::client {
namespace {

Status change_quorum(Cluster& cluster, int32_t node, const auto& request) {
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  if (reply->error_code == 0) return {};
  return std::unexpected(answer_error(fmt::format("node {}", node), reply->error_code, reply->error_message));
}

}  // namespace

protocol::DescribeQuorumRequest quorum_request() {
  protocol::DescribeQuorumRequest request;
  request.topics.push_back({kClusterMetadataTopic, {{0}}});
  return request;
}

Result<int32_t> quorum_leader(Cluster& cluster) {
  TRY_ASSIGN(const auto reply, cluster.ask(quorum_request()));
  int16_t code = reply->error_code;
  for (const auto& answered : reply->topics) {
    for (const auto& partition : answered.partitions) {
      if (partition.error_code == 0) return partition.leader_id;
      code = partition.error_code;
    }
  }
  return std::unexpected(answer_error("the quorum", code));
}

Status add_raft_voter(Cluster& cluster, const Voter& voter) {
  protocol::AddRaftVoterRequest request;
  request.cluster_id.reset();
  request.timeout_ms = cluster.timeout_ms();
  request.voter_id = voter.id;
  request.voter_directory_id = voter.directory_id;
  for (const auto& [name, address] : voter.listeners)
    request.listeners.push_back({name, address.host, address.port});
  return change_quorum(cluster, voter.id, request);
}

Status remove_raft_voter(Cluster& cluster, const Voter& voter) {
  protocol::RemoveRaftVoterRequest request;
  request.cluster_id.reset();
  request.voter_id = voter.id;
  request.voter_directory_id = voter.directory_id;
  return change_quorum(cluster, voter.id, request);
}

Status unregister_controller(Cluster& cluster, int32_t id) {
  return change_quorum(cluster, id, protocol::UnregisterControllerRequest{.controller_id = id});
}

}  // namespace moldau::client
