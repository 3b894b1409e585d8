// The controllers' quorum: who is in it, and changes of its voters.
#pragma once
#include "client/cluster.h"
#include "protocol/messages/describe_quorum.h"

namespace moldau::client {

protocol::DescribeQuorumRequest quorum_request();
// Kafka's brokers name any broker as the controller, so that requests for it are spread; who it is, the quorum knows.
Result<int32_t> quorum_leader(Cluster& cluster);

struct Voter {
  int32_t id = -1;
  Uuid directory_id{};
  std::vector<std::pair<std::string, io::Endpoint>> listeners{};  // by name; only of a new one
};
Status add_raft_voter(Cluster& cluster, const Voter& voter);
Status remove_raft_voter(Cluster& cluster, const Voter& voter);
Status unregister_controller(Cluster& cluster, int32_t id);

}  // namespace moldau::client
