// RaftDriver: votes and the begin and end of epochs, of this node and of others.
#include "protocol/messages/begin_quorum_epoch.h"
#include "protocol/messages/end_quorum_epoch.h"
#include "protocol/messages/vote.h"
#include "raft/driver/raft_driver.h"
#include "raft/driver/raft_wire.h"

namespace moldau {
namespace {

// The one partition of a response whose whole is no error; null otherwise.
template <class Response>
auto* only_partition(const Response& response) {
  using Partition = std::remove_reference_t<decltype(response.topics[0].partitions[0])>;
  const bool whole =
      response.error_code == 0 && response.topics.size() == 1 && response.topics[0].partitions.size() == 1;
  return whole ? &response.topics[0].partitions[0] : static_cast<Partition*>(nullptr);
}

template <class Partition>
EpochLeader leader_of(const Partition& partition) {
  return {BrokerId(partition.leader_id), LeaderEpoch(partition.leader_epoch)};
}

template <class Message>
void add_endpoints(Message& message, const std::vector<VoterEndpoint>& endpoints) {
  for (const VoterEndpoint& at : endpoints)
    message.leader_endpoints.push_back({at.listener, at.host, at.port});
}

}  // namespace

// ---- of others

void RaftDriver::vote(const VoteRequest& request, std::function<void(VoteResponse)> done) {
  enter([this, request, done = std::move(done)]() mutable {
    answers_.push_back([done = std::move(done), response = quorum_.on_vote(request, lane_.clock().now())] {
      done(response);
    });
  });
}

void RaftDriver::begin_epoch(const EpochLeader& leader, std::vector<VoterEndpoint> endpoints,
                             std::function<void(EpochResponse)> done) {
  enter([this, leader, endpoints = std::move(endpoints), done = std::move(done)]() mutable {
    answers_.push_back(
        [done = std::move(done), response = quorum_.on_begin_epoch(leader, endpoints, lane_.clock().now())] {
          done(response);
        });
  });
}

void RaftDriver::end_epoch(const EpochLeader& leader, std::vector<ReplicaKey> successors,
                           std::function<void(EpochResponse)> done) {
  enter([this, leader, successors = std::move(successors), done = std::move(done)]() mutable {
    answers_.push_back(
        [done = std::move(done), response = quorum_.on_end_epoch(leader, successors, lane_.clock().now())] {
          done(response);
        });
  });
}

// ---- of this node

ports::Peer* RaftDriver::voter_peer(BrokerId id) {
  const std::vector<VoterEndpoint> endpoints = quorum_.known_endpoints(id);
  if (!options_.peers || endpoints.empty()) return nullptr;
  return &channel_.connect(voter_peers_[id], {endpoints.front().host, endpoints.front().port});
}

void RaftDriver::send_vote(BrokerId to, const VoteRequest& asked) {
  ports::Peer* peer = voter_peer(to);
  if (!peer) return enter([this, to, asked] { quorum_.on_vote_lost(asked, to, lane_.clock().now()); });
  ports::Kept<protocol::VoteRequest> request;
  request.message.cluster_id = cluster_.own();
  request.message.voter_id = to.value;
  auto& topic = request.message.topics.emplace_back();
  topic.topic_name = kClusterMetadataTopic;
  auto& partition = topic.partitions.emplace_back();
  partition.replica_epoch = asked.epoch.value;
  partition.replica_id = asked.candidate.id.value;
  partition.replica_directory_id = asked.candidate.directory_id;
  partition.voter_directory_id = quorum_.voters().find(to)->key.directory_id;
  partition.last_offset_epoch = asked.log_end.epoch.value;
  partition.last_offset = asked.log_end.offset.value;
  partition.pre_vote = asked.pre_vote;
  ports::ask<protocol::VoteRequest>(
      *peer, std::move(request), options_.request_timeout,
      [this, life = std::weak_ptr(life_), to, asked](Result<ports::Replied<protocol::VoteResponse>> reply) {
        if (life.expired()) return;
        const auto* answer = reply ? only_partition(reply->message) : nullptr;
        if (!answer) {
          const ErrorCode error =
              reply ? static_cast<ErrorCode>(reply->message.error_code) : ErrorCode::kNone;
          if (error != ErrorCode::kNone &&
              std::exchange(refused_votes_[to], error) != error)  // it is asked again and again
            runtime_.logger().limited(
                io::Level::kWarn, kComponent,
                "node " + std::to_string(to.value) + " refuses to vote: " + std::string(error_name(error)));
          if (error == ErrorCode::kInconsistentClusterId) ask_which_cluster(*voter_peers_[to]);
          return enter([this, to, asked] { quorum_.on_vote_lost(asked, to, lane_.clock().now()); });
        }
        refused_votes_.erase(to);
        VoteResponse response{
            static_cast<ErrorCode>(answer->error_code), leader_of(*answer), {}, answer->vote_granted};
        response.leader_endpoints = endpoints_of(reply->message, response.leader.leader);
        enter([this, to, asked, response] {
          quorum_.on_vote_answer(asked, to, response, lane_.clock().now());
        });
      },
      asked.pre_vote ? protocol::VersionRange{2, 2} : protocol::VersionRange{0, 2});
}

// A lost answer is nothing: a voter that doesn't fetch is told again before long, and of an end it learns by its timeout.
template <class Request>
ports::OnReply<Request> RaftDriver::on_epoch_reply() {
  return [this, life = std::weak_ptr(life_)](Result<ports::Replied<typename Request::Response>> reply) {
    const auto* answer = !life.expired() && reply ? only_partition(reply->message) : nullptr;
    if (!answer) return;
    EpochResponse response{static_cast<ErrorCode>(answer->error_code), leader_of(*answer), {}};
    response.leader_endpoints = endpoints_of(reply->message, response.leader.leader);
    enter([this, response] { quorum_.on_epoch_answer(response, lane_.clock().now()); });
  };
}

void RaftDriver::send_begin_epoch(BrokerId to) {
  ports::Peer* peer = voter_peer(to);
  if (!peer) return;
  ports::Kept<protocol::BeginQuorumEpochRequest> request;
  request.message.cluster_id = cluster_.own();
  request.message.voter_id = to.value;
  auto& topic = request.message.topics.emplace_back();
  topic.topic_name = kClusterMetadataTopic;
  auto& partition = topic.partitions.emplace_back();
  partition.voter_directory_id = quorum_.voters().find(to)->key.directory_id;
  partition.leader_id = options_.node_id.value;
  partition.leader_epoch = quorum_.epoch().value;
  add_endpoints(request.message, options_.own_endpoints);
  ports::ask<protocol::BeginQuorumEpochRequest>(*peer, std::move(request), options_.request_timeout,
                                                on_epoch_reply<protocol::BeginQuorumEpochRequest>());
}

void RaftDriver::send_end_epoch(const ReplicaKey& to, const std::vector<ReplicaKey>& successors) {
  ports::Peer* peer = voter_peer(to.id);
  if (!peer) return;
  ports::Kept<protocol::EndQuorumEpochRequest> request;
  request.message.cluster_id = cluster_.own();
  auto& topic = request.message.topics.emplace_back();
  topic.topic_name = kClusterMetadataTopic;
  auto& partition = topic.partitions.emplace_back();
  partition.leader_id = options_.node_id.value;
  partition.leader_epoch = quorum_.epoch().value;
  for (const ReplicaKey& key : successors) {
    partition.preferred_successors.push_back(key.id.value);
    partition.preferred_candidates.push_back({key.id.value, key.directory_id});
  }
  add_endpoints(request.message, options_.own_endpoints);
  ports::ask<protocol::EndQuorumEpochRequest>(*peer, std::move(request), options_.request_timeout,
                                              on_epoch_reply<protocol::EndQuorumEpochRequest>());
}

}  // namespace moldau
