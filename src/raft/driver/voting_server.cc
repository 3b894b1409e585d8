#include "raft/driver/voting_server.h"

namespace moldau {
namespace {

ports::QuorumLeader to_port(const EpochLeader& leader, const std::vector<VoterEndpoint>& endpoints) {
  ports::QuorumLeader out{leader.leader, leader.epoch, {}};
  if (leader.leader != kNoBroker)
    for (const VoterEndpoint& at : endpoints) out.endpoints.push_back({at.listener, {at.host, at.port}});
  return out;
}

std::vector<VoterEndpoint> from_port(const ports::QuorumLeader& leader) {
  std::vector<VoterEndpoint> out;
  for (const auto& at : leader.endpoints) out.push_back({at.listener, at.at.host, at.at.port});
  return out;
}

RaftSender sender_of(BrokerId id, const ports::ClusterClaim& cluster,
                     std::optional<OffsetAndEpoch> log_end = std::nullopt) {
  return {id, cluster.cluster_id, cluster.of_moldau, log_end};
}

}  // namespace

bool VotingServer::is_meant(const ports::VoterKey& voter) const {
  const bool id = voter.id == kNoBroker || voter.id == raft_.options().node_id;
  return id && (voter.directory_id == Uuid() || voter.directory_id == raft_.options().directory_id);
}

template <class Ask>
void VotingServer::run(io::Lane& from, const ports::VoterKey& voter, RaftSender sender, Done done, Ask ask) {
  lane_.run(lifetime_.guard([this, &from, voter, sender = std::move(sender), done = std::move(done),
                             ask = std::move(ask)]() mutable {
    auto shared = std::make_shared<Done>(std::move(done));
    const auto answer = [&from, shared](ports::VotingAnswer what) {
      from.run([shared, what = std::move(what)]() mutable { (*shared)(std::move(what)); });
    };
    ErrorCode error = raft_.hear(sender);
    if (error != ErrorCode::kNone) return answer({error, {}});
    if (!raft_.takes_part())
      error = ErrorCode::kBrokerNotAvailable;
    else if (!is_meant(voter))
      error = ErrorCode::kInvalidVoterKey;
    if (error == ErrorCode::kNone) return ask(answer);
    answer({error, to_port(raft_.quorum().leader(), raft_.leader_endpoints())});
  }));
}

void VotingServer::vote(io::Lane& from, ports::VoteQuestion question, Done done) {
  const ports::VoterKey voter = question.voter;
  RaftSender sender = sender_of(question.candidate.id, question.cluster, question.log_end);
  run(from, voter, std::move(sender), std::move(done), [this, question](auto answer) {
    const VoteRequest request{{question.candidate.id, question.candidate.directory_id},
                              question.epoch,
                              question.log_end,
                              question.pre_vote};
    raft_.vote(request, [answer](const VoteResponse& response) {
      answer({response.error, to_port(response.leader, response.leader_endpoints), response.granted});
    });
  });
}

void VotingServer::begin_epoch(io::Lane& from, ports::EpochBegin begin, Done done) {
  const ports::VoterKey voter = begin.voter;
  RaftSender sender = sender_of(begin.leader.id, begin.cluster);
  run(from, voter, std::move(sender), std::move(done), [this, begin = std::move(begin)](auto answer) {
    raft_.begin_epoch({begin.leader.id, begin.leader.epoch}, from_port(begin.leader),
                      [answer](const EpochResponse& response) {
                        answer({response.error, to_port(response.leader, response.leader_endpoints)});
                      });
  });
}

void VotingServer::end_epoch(io::Lane& from, ports::EpochEnd end, Done done) {
  RaftSender sender = sender_of(end.leader.id, end.cluster);
  run(from, {}, std::move(sender), std::move(done), [this, end = std::move(end)](auto answer) {
    std::vector<ReplicaKey> successors;
    for (const ports::VoterKey& key : end.successors) successors.push_back({key.id, key.directory_id});
    raft_.end_epoch({end.leader.id, end.leader.epoch}, std::move(successors),
                    [answer](const EpochResponse& response) {
                      answer({response.error, to_port(response.leader, response.leader_endpoints)});
                    });
  });
}

void VotingServer::update_voter(io::Lane& from, ports::VoterUpdate update, Done done) {
  RaftSender sender = sender_of(update.voter.id, update.cluster);
  run(from, {}, std::move(sender), std::move(done), [this, update = std::move(update)](auto answer) {
    VoterNode voter{{update.voter.id, update.voter.directory_id},
                    {},
                    update.least_kraft_version,
                    update.greatest_kraft_version};
    for (const auto& at : update.endpoints) voter.endpoints.push_back({at.listener, at.at.host, at.at.port});
    raft_.update_voter(update.leader_epoch, voter, [this, answer](const Status& outcome) {
      answer({outcome ? ErrorCode::kNone : outcome.error().code,
              to_port(raft_.quorum().leader(), raft_.leader_endpoints())});
    });
  });
}

}  // namespace moldau
