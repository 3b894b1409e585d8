// For tests: requests between the nodes of one simulated world without connections: each takes a while, is lost on a cut link or
// by chance, and reaches the other node's servers as its values. What the real connections do is tested where they are.
#pragma once
#include <map>

#include "protocol/messages/api_versions.h"
#include "protocol/messages/begin_quorum_epoch.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/end_quorum_epoch.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/fetch_snapshot.h"
#include "protocol/messages/update_raft_voter.h"
#include "protocol/messages/vote.h"
#include "raft/driver/metadata_log_server.h"
#include "raft/driver/raft_wire.h"
#include "raft/driver/voting_server.h"
#include "sim/sim_world.h"

namespace moldau::test {

struct Servers {
  MetadataLogServer* log = nullptr;
  VotingServer* voting = nullptr;
  const RaftDriver* raft = nullptr;
};

// One for the whole world; nodes are found by the port that their number is.
class DirectNetwork {
 public:
  explicit DirectNetwork(sim::SimWorld& world) : world_(world), prng_(world.workload().next(), "messages") {}

  void serve(int number, Servers servers) { servers_[number] = servers; }
  void gone(int number) { servers_.erase(number); }
  void set_lost_percent(int percent) { lost_percent_ = percent; }
  void set_servers_node(int number, sim::SimNode& node) { nodes_[number] = &node; }

  // Runs `deliver` at the other node, unless it or the message is lost.
  void carry(int from, int to, std::function<void(Servers, io::Lane&)> deliver) {
    if (prng_.chance(static_cast<uint64_t>(lost_percent_))) return;
    world_.after(Duration(prng_.long_tail(200'000)), [this, from, to, deliver] {
      sim::SimNode* node = nodes_[to];
      if (!node || !node->running() || world_.network().is_cut(nodes_[from]->host(), node->host())) return;
      node->post([this, to, deliver, lane = node->runtime().lanes()[0]] {
        if (const auto at = servers_.find(to); at != servers_.end()) deliver(at->second, *lane);
      });
    });
  }

 private:
  sim::SimWorld& world_;
  sim::Prng prng_;
  std::map<int, Servers> servers_;
  std::map<int, sim::SimNode*> nodes_;
  int lost_percent_ = 0;
};

template <class Response>
ports::PeerReply encoded(const Response& response, int16_t version) {
  protocol::Encoder out;
  protocol::encode(response, version, out);
  return {version, Buffer::copy_of(out.view()), 0};
}

template <class Response>
void put_leader(const ports::QuorumLeader& leader, Response& response) {
  if (leader.endpoints.empty()) return;
  auto& node = response.node_endpoints.emplace_back();
  node.node_id = leader.id.value;
  node.host = leader.endpoints[0].at.host;
  node.port = leader.endpoints[0].at.port;
}

class DirectPeer final : public ports::Peer {
 public:
  DirectPeer(DirectNetwork& network, int self, io::Lane& lane, io::Endpoint at)
      : network_(network), self_(self), lane_(lane), at_(std::move(at)) {}

  void send(ports::PeerRequest request) override;
  void move_to(const io::Endpoint& at) override { at_ = at; }
  const io::Endpoint& at() const override { return at_; }

 private:
  using Answer = std::function<void(ports::PeerReply)>;
  static void fetch(Servers to, io::Lane& lane, Bytes body, int16_t version, Answer answer);
  static void fetch_snapshot(Servers to, io::Lane& lane, Bytes body, int16_t version, Answer answer);
  static void vote(Servers to, io::Lane& lane, Bytes body, int16_t version, Answer answer);
  static void begin(Servers to, io::Lane& lane, Bytes body, int16_t version, Answer answer);
  static void end(Servers to, io::Lane& lane, Bytes body, int16_t version, Answer answer);
  static void update_voter(Servers to, io::Lane& lane, Bytes body, int16_t version, Answer answer);
  static void api_versions(int16_t version, const Answer& answer);
  static void describe_quorum(Servers to, int16_t version, const Answer& answer);

  DirectNetwork& network_;
  int self_;
  io::Lane& lane_;
  io::Endpoint at_;
  std::shared_ptr<char> life_ = std::make_shared<char>();
};

class DirectPeers final : public ports::PeersPort {
 public:
  DirectPeers(DirectNetwork& network, int self) : network_(network), self_(self) {}
  std::unique_ptr<ports::Peer> open(io::Lane& lane, const io::Endpoint& at, ports::PeerOptions) override {
    return std::make_unique<DirectPeer>(network_, self_, lane, at);
  }

 private:
  DirectNetwork& network_;
  int self_;
};

inline void DirectPeer::send(ports::PeerRequest request) {
  struct Open {
    std::move_only_function<void(Result<ports::PeerReply>)> done;
    io::Timer timer;
  };
  const int16_t version = request.versions.last;
  protocol::Encoder out;
  request.write(version, out);
  const Buffer body = Buffer::copy_of(out.view());
  auto open = std::make_shared<Open>(std::move(request.done), io::Timer());
  const auto settle = [open, life = std::weak_ptr(life_)](Result<ports::PeerReply> reply) {
    if (life.expired() || !open->done) return;
    open->timer.cancel();
    std::exchange(open->done, nullptr)(std::move(reply));
  };
  open->timer =
      lane_.after(request.timeout, [settle] { settle(fail(ErrorCode::kRequestTimedOut, "no answer")); });
  const int to = at_.port;
  network_.carry(self_, to,
                 [this_network = &network_, self = self_, to, body, version, key = request.key, settle](
                     Servers servers, io::Lane& lane) {
                   const Answer answer = [this_network, self, to, settle](ports::PeerReply reply) {
                     this_network->carry(to, self, [settle, reply](Servers, io::Lane&) { settle(reply); });
                   };
                   switch (key) {
                     case protocol::FetchRequest::kApiKey: return fetch(servers, lane, body, version, answer);
                     case protocol::FetchSnapshotRequest::kApiKey:
                       return fetch_snapshot(servers, lane, body, version, answer);
                     case protocol::VoteRequest::kApiKey: return vote(servers, lane, body, version, answer);
                     case protocol::BeginQuorumEpochRequest::kApiKey:
                       return begin(servers, lane, body, version, answer);
                     case protocol::EndQuorumEpochRequest::kApiKey: return end(servers, lane, body, version, answer);
                     case protocol::UpdateRaftVoterRequest::kApiKey:
                       return update_voter(servers, lane, body, version, answer);
                     case protocol::ApiVersionsRequest::kApiKey: return api_versions(version, answer);
                     case protocol::DescribeQuorumRequest::kApiKey: return describe_quorum(servers, version, answer);
                     default: ADD_FAILURE() << "nobody sends that";
                   }
                 });
}

inline std::string bytes_of(const io::FileRange& range) {
  if (range.length <= 0) return {};
  std::string out(static_cast<size_t>(range.length), '\0');
  const auto got = range.file->read_at(range.position, {reinterpret_cast<uint8_t*>(out.data()), out.size()});
  out.resize(got ? *got : 0);
  return out;
}

inline void DirectPeer::fetch(Servers to, io::Lane& lane, Bytes body, int16_t version, Answer answer) {
  protocol::FetchRequest request;
  protocol::Decoder in(body);
  ASSERT_TRUE(protocol::decode(in, version, request));
  const auto& partition = request.topics.at(0).partitions.at(0);
  ports::MetadataFetch fetch;
  fetch.follower = {BrokerId(request.replica_state.replica_id), partition.replica_directory_id};
  fetch.leader_epoch = LeaderEpoch(partition.current_leader_epoch);
  fetch.from = {Offset(partition.fetch_offset), LeaderEpoch(partition.last_fetched_epoch)};
  fetch.high_watermark = Offset(partition.high_watermark);
  fetch.max_bytes = partition.partition_max_bytes;
  fetch.max_wait = std::chrono::milliseconds(request.max_wait_ms);
  to.log->fetch(lane, fetch, [version, answer](ports::MetadataFetched fetched) {
    const std::string records = bytes_of(fetched.records);
    protocol::FetchResponse response;
    auto& topic = response.responses.emplace_back();
    topic.topic_id = kClusterMetadataTopicId;
    auto& p = topic.partitions.emplace_back();
    p.error_code = static_cast<int16_t>(fetched.error);
    p.high_watermark = fetched.high_watermark.value;
    p.current_leader = {fetched.leader.id.value, fetched.leader.epoch.value};
    if (fetched.diverging)
      p.diverging_epoch = {fetched.diverging->epoch.value, fetched.diverging->offset.value};
    if (fetched.snapshot) p.snapshot_id = {fetched.snapshot->offset.value, fetched.snapshot->epoch.value};
    p.records = protocol::Records(as_bytes(records));
    put_leader(fetched.leader, response);
    answer(encoded(response, version));
  });
}

inline void DirectPeer::fetch_snapshot(Servers to, io::Lane& lane, Bytes body, int16_t version,
                                       Answer answer) {
  protocol::FetchSnapshotRequest request;
  protocol::Decoder in(body);
  ASSERT_TRUE(protocol::decode(in, version, request));
  const auto& partition = request.topics.at(0).partitions.at(0);
  ports::SnapshotFetch fetch;
  fetch.leader_epoch = LeaderEpoch(partition.current_leader_epoch);
  fetch.id = {Offset(partition.snapshot_id.end_offset), LeaderEpoch(partition.snapshot_id.epoch)};
  fetch.position = partition.position;
  fetch.max_bytes = 500;  // several pieces
  to.log->fetch_snapshot(lane, fetch, [version, answer, fetch](ports::SnapshotFetched fetched) {
    const std::string records = bytes_of(fetched.records);
    protocol::FetchSnapshotResponse response;
    auto& topic = response.topics.emplace_back();
    topic.name = kClusterMetadataTopic;
    auto& p = topic.partitions.emplace_back();
    p.error_code = static_cast<int16_t>(fetched.error);
    p.current_leader = {fetched.leader.id.value, fetched.leader.epoch.value};
    p.size = fetched.size;
    p.position = fetch.position;
    p.unaligned_records = protocol::Records(as_bytes(records));
    put_leader(fetched.leader, response);
    answer(encoded(response, version));
  });
}

template <class Response>
ports::VotingPort::Done answering(int16_t version, std::function<void(ports::PeerReply)> answer) {
  return [version, answer](const ports::VotingAnswer& what) {
    Response response;
    auto& topic = response.topics.emplace_back();
    topic.topic_name = kClusterMetadataTopic;
    auto& p = topic.partitions.emplace_back();
    p.error_code = static_cast<int16_t>(what.error);
    p.leader_id = what.leader.id.value;
    p.leader_epoch = what.leader.epoch.value;
    if constexpr (requires { p.vote_granted; }) p.vote_granted = what.granted;
    put_leader(what.leader, response);
    answer(encoded(response, version));
  };
}

inline void DirectPeer::vote(Servers to, io::Lane& lane, Bytes body, int16_t version, Answer answer) {
  protocol::VoteRequest request;
  protocol::Decoder in(body);
  ASSERT_TRUE(protocol::decode(in, version, request));
  const auto& p = request.topics.at(0).partitions.at(0);
  ports::VoteQuestion question{{BrokerId(request.voter_id), p.voter_directory_id},
                               {BrokerId(p.replica_id), p.replica_directory_id},
                               LeaderEpoch(p.replica_epoch),
                               {Offset(p.last_offset), LeaderEpoch(p.last_offset_epoch)},
                               p.pre_vote};
  to.voting->vote(lane, question, answering<protocol::VoteResponse>(version, answer));
}

inline void DirectPeer::begin(Servers to, io::Lane& lane, Bytes body, int16_t version, Answer answer) {
  protocol::BeginQuorumEpochRequest request;
  protocol::Decoder in(body);
  ASSERT_TRUE(protocol::decode(in, version, request));
  const auto& p = request.topics.at(0).partitions.at(0);
  ports::EpochBegin begin{{BrokerId(request.voter_id), p.voter_directory_id},
                          {BrokerId(p.leader_id), LeaderEpoch(p.leader_epoch), {}}};
  for (const auto& at : request.leader_endpoints)
    begin.leader.endpoints.push_back({std::string(at.name), {std::string(at.host), at.port}});
  to.voting->begin_epoch(lane, std::move(begin),
                         answering<protocol::BeginQuorumEpochResponse>(version, answer));
}

inline void DirectPeer::end(Servers to, io::Lane& lane, Bytes body, int16_t version, Answer answer) {
  protocol::EndQuorumEpochRequest request;
  protocol::Decoder in(body);
  ASSERT_TRUE(protocol::decode(in, version, request));
  const auto& p = request.topics.at(0).partitions.at(0);
  ports::EpochEnd end{{BrokerId(p.leader_id), LeaderEpoch(p.leader_epoch), {}}, {}};
  for (const auto& key : p.preferred_candidates)
    end.successors.push_back({BrokerId(key.candidate_id), key.candidate_directory_id});
  to.voting->end_epoch(lane, std::move(end), answering<protocol::EndQuorumEpochResponse>(version, answer));
}

inline void DirectPeer::update_voter(Servers to, io::Lane& lane, Bytes body, int16_t version, Answer answer) {
  protocol::UpdateRaftVoterRequest request;
  protocol::Decoder in(body);
  ASSERT_TRUE(protocol::decode(in, version, request));
  ports::VoterUpdate update{LeaderEpoch(request.current_leader_epoch),
                            {BrokerId(request.voter_id), request.voter_directory_id},
                            {},
                            request.kraft_version_feature.min_supported_version,
                            request.kraft_version_feature.max_supported_version};
  for (const auto& at : request.listeners)
    update.endpoints.push_back({std::string(at.name), {std::string(at.host), at.port}});
  to.voting->update_voter(lane, update, [version, answer](const ports::VotingAnswer& what) {
    protocol::UpdateRaftVoterResponse response;
    response.error_code = static_cast<int16_t>(what.error);
    answer(encoded(response, version));
  });
}

inline void DirectPeer::api_versions(int16_t version, const Answer& answer) {
  protocol::ApiVersionsResponse response;
  response.supported_features.push_back({"kraft.version", kStaticKraftVersion, kDynamicKraftVersion});
  answer(encoded(response, version));
}

inline void DirectPeer::describe_quorum(Servers to, int16_t version, const Answer& answer) {
  protocol::DescribeQuorumResponse response;
  auto& partition = response.topics.emplace_back().partitions.emplace_back();
  if (to.raft->quorum().role() != Quorum::Role::kLeader)
    partition.error_code = static_cast<int16_t>(ErrorCode::kNotLeaderOrFollower);
  for (const auto& [id, voter] : to.raft->quorum().voters().nodes())
    partition.current_voters.push_back({id.value, voter.key.directory_id});
  answer(encoded(response, version));
}

}  // namespace moldau::test
