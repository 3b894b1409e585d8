#include "raft/driver/election_sender.h"

#include <algorithm>

#include "protocol/messages/begin_quorum_epoch.h"
#include "protocol/messages/end_quorum_epoch.h"
#include "protocol/messages/vote.h"
#include "raft/driver/raft_wire.h"

namespace moldau {
namespace {

template <class Partition>
EpochLeader leader_of(const Partition& partition) {
  return {BrokerId(partition.leader_id), LeaderEpoch(partition.leader_epoch)};
}

// A removed leader that doesn't know its host announces nothing. The receiver then uses its own voter set.
template <class Request>
void add_own_endpoints(ports::Kept<Request>& request, const RaftCore& core) {
  if (!core.quorum.is_voter() && std::ranges::any_of(core.options.own_endpoints,
                                                     [](const VoterEndpoint& at) { return at.host.empty(); }))
    return;
  const VoterNode own = core.own_voter();
  for (const VoterEndpoint& at : own.endpoints)
    request.message.leader_endpoints.push_back(
        {request.arena.keep(at.listener), request.arena.keep(at.host), at.port});
}

}  // namespace

ports::Peer* ElectionSender::voter_peer(BrokerId id) {
  const std::vector<VoterEndpoint> endpoints = core_.quorum.known_endpoints(id);
  if (!core_.options.peers || endpoints.empty()) return nullptr;
  return &core_.channel.connect(voter_peers_[id], {endpoints.front().host, endpoints.front().port});
}

void ElectionSender::send_vote(BrokerId to, const VoteRequest& asked) {
  ports::Peer* peer = voter_peer(to);
  if (!peer) return core_.enter([this, to, asked] { core_.quorum.on_vote_lost(asked, to, core_.now()); });
  ports::Kept<protocol::VoteRequest> request;
  request.message.cluster_id = core_.cluster.own();
  request.message.voter_id = to.value;
  auto& topic = request.message.topics.emplace_back();
  topic.topic_name = kClusterMetadataTopic;
  auto& partition = topic.partitions.emplace_back();
  partition.replica_epoch = asked.epoch.value;
  partition.replica_id = asked.candidate.id.value;
  partition.replica_directory_id = asked.candidate.directory_id;
  partition.voter_directory_id = core_.quorum.voters().find(to)->key.directory_id;
  partition.last_offset_epoch = asked.log_end.epoch.value;
  partition.last_offset = asked.log_end.offset.value;
  partition.pre_vote = asked.pre_vote;
  ports::ask<protocol::VoteRequest>(
      *peer, std::move(request), core_.options.request_timeout,
      core_.guard([this, to, asked](const Result<ports::Replied<protocol::VoteResponse>>& reply) {
        const auto* answer = reply ? only_partition(reply->message) : nullptr;
        if (!answer) {
          const ErrorCode error =
              reply ? static_cast<ErrorCode>(reply->message.error_code) : ErrorCode::kNone;
          if (error != ErrorCode::kNone &&
              std::exchange(refused_votes_[to], error) != error)  // the request is repeated often
            core_.log_limited(io::Level::kWarn, "node " + std::to_string(to.value) +
                                                    " refuses to vote: " + std::string(error_name(error)));
          if (error == ErrorCode::kInconsistentClusterId) cluster_.on_refused_by(*voter_peers_[to]);
          return core_.enter([this, to, asked] { core_.quorum.on_vote_lost(asked, to, core_.now()); });
        }
        refused_votes_.erase(to);
        VoteResponse response{
            static_cast<ErrorCode>(answer->error_code), leader_of(*answer), {}, answer->vote_granted};
        response.leader_endpoints = endpoints_of(reply->message, response.leader.leader);
        core_.enter(
            [this, to, asked, response] { core_.quorum.on_vote_answer(asked, to, response, core_.now()); });
      }),
      asked.pre_vote ? protocol::VersionRange{2, 2} : protocol::VersionRange{0, 2});
}

// A lost response needs no retry: a voter that doesn't fetch gets another BeginQuorumEpoch, and its timeout replaces an EndQuorumEpoch.
template <class Request>
ports::OnReply<Request> ElectionSender::on_epoch_reply() {
  return core_.guard([this](const Result<ports::Replied<typename Request::Response>>& reply) {
    const auto* answer = reply ? only_partition(reply->message) : nullptr;
    if (!answer) return;
    EpochResponse response{static_cast<ErrorCode>(answer->error_code), leader_of(*answer), {}};
    response.leader_endpoints = endpoints_of(reply->message, response.leader.leader);
    core_.enter([this, response] { core_.quorum.on_epoch_answer(response, core_.now()); });
  });
}

void ElectionSender::send_begin_epoch(BrokerId to) {
  ports::Peer* peer = voter_peer(to);
  if (!peer) return;
  ports::Kept<protocol::BeginQuorumEpochRequest> request;
  request.message.cluster_id = core_.cluster.own();
  request.message.voter_id = to.value;
  auto& topic = request.message.topics.emplace_back();
  topic.topic_name = kClusterMetadataTopic;
  auto& partition = topic.partitions.emplace_back();
  partition.voter_directory_id = core_.quorum.voters().find(to)->key.directory_id;
  partition.leader_id = core_.options.node_id.value;
  partition.leader_epoch = core_.quorum.epoch().value;
  add_own_endpoints(request, core_);
  ports::ask<protocol::BeginQuorumEpochRequest>(*peer, std::move(request), core_.options.request_timeout,
                                                on_epoch_reply<protocol::BeginQuorumEpochRequest>());
}

void ElectionSender::send_end_epoch(const ReplicaKey& to, const std::vector<ReplicaKey>& successors) {
  ports::Peer* peer = voter_peer(to.id);
  if (!peer) return;
  ports::Kept<protocol::EndQuorumEpochRequest> request;
  request.message.cluster_id = core_.cluster.own();
  auto& topic = request.message.topics.emplace_back();
  topic.topic_name = kClusterMetadataTopic;
  auto& partition = topic.partitions.emplace_back();
  partition.leader_id = core_.options.node_id.value;
  partition.leader_epoch = core_.quorum.epoch().value;
  for (const ReplicaKey& key : successors) {
    partition.preferred_successors.push_back(key.id.value);
    partition.preferred_candidates.push_back({key.id.value, key.directory_id});
  }
  add_own_endpoints(request, core_);
  ports::ask<protocol::EndQuorumEpochRequest>(*peer, std::move(request), core_.options.request_timeout,
                                              on_epoch_reply<protocol::EndQuorumEpochRequest>());
}

}  // namespace moldau
