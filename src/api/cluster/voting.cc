#include "api/cluster/voting.h"

#include <algorithm>
#include <memory>

#include "api/cluster/cluster_claim.h"
#include "metadata/topic_names.h"
#include "protocol/messages/begin_quorum_epoch.h"
#include "protocol/messages/end_quorum_epoch.h"
#include "protocol/messages/update_raft_voter.h"
#include "protocol/messages/vote.h"

namespace moldau::api {
namespace {

constexpr int16_t kHasEndpoints = 1;   // Vote v1, BeginQuorumEpoch v1, EndQuorumEpoch v1
constexpr int16_t kHasCandidates = 1;  // EndQuorumEpoch: successors with their directories

// The metadata log and nothing else is voted about. The whole request's error; no partition with an error.
template <class Request>
auto checked(const Request& request, ErrorCode& error) {
  using Partition = std::remove_cvref_t<decltype(request.topics[0].partitions[0])>;
  const Partition* found = nullptr;
  if (request.topics.size() == 1 && request.topics[0].partitions.size() == 1 &&
      request.topics[0].topic_name == kClusterMetadataTopic &&
      request.topics[0].partitions[0].partition_index == 0)
    found = &request.topics[0].partitions[0];
  error = found ? ErrorCode::kNone : ErrorCode::kInvalidRequest;
  return found;
}

// Where the leader listens under that name; null: nobody knows.
const io::Endpoint* endpoint_for(const ports::QuorumLeader& leader, std::string_view listener) {
  for (const auto& endpoint : leader.endpoints)
    if (endpoint.listener.empty() || endpoint.listener == listener) return &endpoint.at;
  return nullptr;
}

template <class Response>
void answer(Call& call, const ports::VotingAnswer& what) {
  if (what.error == ErrorCode::kInconsistentClusterId) return call.refuse_whole({what.error});
  Response response;
  auto& topic = response.topics.emplace_back();
  topic.topic_name = kClusterMetadataTopic;
  auto& partition = topic.partitions.emplace_back();
  partition.error_code = static_cast<int16_t>(what.error);
  partition.leader_id = what.leader.id.value;
  partition.leader_epoch = what.leader.epoch.value;
  if constexpr (requires { partition.vote_granted; }) partition.vote_granted = what.granted;
  const io::Endpoint* at = endpoint_for(what.leader, call.client().listener);
  if (at && call.version() >= kHasEndpoints)
    response.node_endpoints.push_back({what.leader.id.value, at->host, at->port});
  call.reply(response);
}

template <class Response>
ports::VotingPort::Done answering(Call call) {
  return [open = std::make_unique<Call>(std::move(call))](const ports::VotingAnswer& what) {
    answer<Response>(*open, what);
  };
}

// As the request names the one that leads, or led.
template <class Request, class Partition>
ports::QuorumLeader leader_of(const Request& request, const Partition& partition) {
  ports::QuorumLeader out{BrokerId(partition.leader_id), LeaderEpoch(partition.leader_epoch), {}};
  for (const auto& at : request.leader_endpoints)
    out.endpoints.push_back({std::string(at.name), {std::string(at.host), at.port}});
  return out;
}

}  // namespace

void handle_vote(Services& services, Call call) {
  const auto request = call.decode<protocol::VoteRequest>();
  if (!request) return;
  ErrorCode error;
  const auto* partition = checked(*request, error);
  if (error != ErrorCode::kNone) return call.refuse_whole({error});
  ports::VoteQuestion question;
  question.voter = {BrokerId(request->voter_id), partition->voter_directory_id};
  question.candidate = {BrokerId(partition->replica_id), partition->replica_directory_id};
  question.epoch = LeaderEpoch(partition->replica_epoch);
  question.log_end = {Offset(partition->last_offset), LeaderEpoch(partition->last_offset_epoch)};
  question.pre_vote = partition->pre_vote;
  question.cluster = cluster_claim(call, *request);
  io::Lane& lane = call.lane();
  services.voting.vote(lane, question, answering<protocol::VoteResponse>(std::move(call)));
}

void handle_begin_quorum_epoch(Services& services, Call call) {
  const auto request = call.decode<protocol::BeginQuorumEpochRequest>();
  if (!request) return;
  ErrorCode error;
  const auto* partition = checked(*request, error);
  if (error != ErrorCode::kNone) return call.refuse_whole({error});
  ports::EpochBegin begin{{BrokerId(request->voter_id), partition->voter_directory_id},
                          leader_of(*request, *partition),
                          cluster_claim(call, *request)};
  io::Lane& lane = call.lane();
  services.voting.begin_epoch(lane, std::move(begin),
                              answering<protocol::BeginQuorumEpochResponse>(std::move(call)));
}

void handle_end_quorum_epoch(Services& services, Call call) {
  const auto request = call.decode<protocol::EndQuorumEpochRequest>();
  if (!request) return;
  ErrorCode error;
  const auto* partition = checked(*request, error);
  if (error != ErrorCode::kNone) return call.refuse_whole({error});
  ports::EpochEnd end{leader_of(*request, *partition), {}, cluster_claim(call, *request)};
  if (call.version() >= kHasCandidates)
    for (const auto& key : partition->preferred_candidates)
      end.successors.push_back({BrokerId(key.candidate_id), key.candidate_directory_id});
  else
    for (const int32_t id : partition->preferred_successors) end.successors.push_back({BrokerId(id), {}});
  io::Lane& lane = call.lane();
  services.voting.end_epoch(lane, std::move(end),
                            answering<protocol::EndQuorumEpochResponse>(std::move(call)));
}

void handle_update_raft_voter(Services& services, Call call) {
  const auto request = call.decode<protocol::UpdateRaftVoterRequest>();
  if (!request) return;
  const auto& feature = request->kraft_version_feature;
  const bool named = std::ranges::any_of(
      request->listeners, [&](const auto& listener) { return listener.name == call.client().listener; });
  ErrorCode error = ErrorCode::kNone;
  if (request->voter_id < 0 || request->voter_directory_id == Uuid() || !named ||
      feature.min_supported_version < 0 || feature.max_supported_version < feature.min_supported_version)
    error = ErrorCode::kInvalidRequest;
  if (error != ErrorCode::kNone) return call.refuse_whole({error});
  ports::VoterUpdate update{LeaderEpoch(request->current_leader_epoch),
                            {BrokerId(request->voter_id), request->voter_directory_id},
                            {},
                            feature.min_supported_version,
                            feature.max_supported_version,
                            cluster_claim(call, *request)};
  for (const auto& at : request->listeners)
    update.endpoints.push_back({std::string(at.name), {std::string(at.host), at.port}});
  io::Lane& lane = call.lane();
  services.voting.update_voter(
      lane, std::move(update),
      [open = std::make_unique<Call>(std::move(call))](const ports::VotingAnswer& what) {
        protocol::UpdateRaftVoterResponse response;
        response.error_code = static_cast<int16_t>(what.error);
        response.current_leader.leader_id = what.leader.id.value;
        response.current_leader.leader_epoch = what.leader.epoch.value;
        if (const auto* at = endpoint_for(what.leader, open->client().listener)) {
          response.current_leader.host = at->host;
          response.current_leader.port = at->port;
        }
        open->reply(response);
      });
}

}  // namespace moldau::api
