#include "server/probe/quorum_probe.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/messages/fetch.h"
#include "raft/driver/raft_wire.h"
#include "raft/fresh_voter.h"

namespace moldau::server {
namespace {

Result<EpochLeader> quorum_in_reply(const Result<ports::Replied<protocol::FetchResponse>>& reply) {
  if (!reply) return fail(reply.error().code, fmt::format("does not respond ({})", reply.error().message));
  const protocol::FetchResponse& response = reply->message;
  const auto error = static_cast<ErrorCode>(response.error_code);
  if (error == ErrorCode::kInconsistentClusterId) return fail(error, "belongs to another cluster");
  if (error != ErrorCode::kNone || response.responses.empty() || response.responses[0].partitions.empty())
    return fail(error, fmt::format("refuses the request ({})", error_name(error)));
  const auto& partition = response.responses[0].partitions[0];
  if (partition.current_leader.leader_epoch < 0)
    return fail(
        ErrorCode::kNotController,
        fmt::format("reports no epoch ({})", error_name(static_cast<ErrorCode>(partition.error_code))));
  return EpochLeader{BrokerId(partition.current_leader.leader_id),
                     LeaderEpoch(partition.current_leader.leader_epoch)};
}

std::string describe_response(const Result<EpochLeader>& quorum) {
  if (!quorum) return quorum.error().message;
  if (quorum->epoch == LeaderEpoch(0)) return "has never seen an election";
  if (quorum->leader == kNoBroker) return fmt::format("has no leader in epoch {}", quorum->epoch.value);
  return fmt::format("names leader {} in epoch {}", quorum->leader.value, quorum->epoch.value);
}

}  // namespace

std::string describe_responses(const std::vector<ProbedController>& controllers) {
  std::string text;
  for (const ProbedController& one : controllers)
    text += fmt::format("{}{} {}", text.empty() ? "" : "; ", one.at.text(), describe_response(one.quorum));
  return text;
}

Status check_no_other_quorum(const std::vector<ProbedController>& controllers, LeaderEpoch own) {
  const auto knows_quorum = [own](const ProbedController& one) {
    return one.quorum && one.quorum->epoch > LeaderEpoch(0) && !predates_recovery(one.quorum->epoch, own);
  };
  if (std::ranges::none_of(controllers, knows_quorum)) return {};
  return invalid_config(
      fmt::format("this node is set up as the only voter, but its cluster already has a quorum: {}. Starting "
                  "would create a second cluster with the same id. "
                  "To join that quorum, move __cluster_metadata-0 out of metadata.log.dir, and start again. "
                  "If the quorum has lost its majority, "
                  "see moldau quorum recover in docs/runbooks/lost-quorum.md",
                  describe_responses(controllers)));
}

Status check_no_later_leader(const std::vector<ProbedController>& controllers, const EpochLeader& known) {
  const auto is_later = [&](const ProbedController& one) {
    if (!one.quorum || one.quorum->leader == kNoBroker || one.quorum->epoch < known.epoch) return false;
    return one.quorum->epoch > known.epoch ||
           (known.leader != kNoBroker && one.quorum->leader != known.leader);
  };
  if (std::ranges::none_of(controllers, is_later)) return {};
  return invalid_config(fmt::format(
      "by its disk, this node is the only voter in epoch {}, but {}. The disk is an earlier copy. Mount the "
      "current one. Or, if the quorum has other voters, move __cluster_metadata-0 out of metadata.log.dir, "
      "and start again. "
      "Otherwise see moldau quorum recover in docs/runbooks/lost-quorum.md",
      known.epoch.value, describe_responses(controllers)));
}

QuorumProbe::QuorumProbe(io::Lane& lane, ports::PeersPort& peers,
                         const std::vector<io::Endpoint>& controllers,
                         const std::optional<std::string>& cluster_id, Duration timeout, Done done)
    : outstanding_(controllers.size()), done_(std::move(done)) {
  for (const io::Endpoint& at : controllers) {
    ports::Kept<protocol::FetchRequest> request;
    if (cluster_id) request.message.cluster_id = request.arena.keep(*cluster_id);
    auto& topic = request.message.topics.emplace_back();
    topic.topic_id = kClusterMetadataTopicId;
    auto& partition = topic.partitions.emplace_back();
    partition.current_leader_epoch = partition.last_fetched_epoch = 0;
    results_.push_back({at, {}});
    // Connection limits let this form of client id pass as a node.
    ports::ask<protocol::FetchRequest>(
        *peers_.emplace_back(peers.open(lane, at, {.client_id = raft_client_id(BrokerId(0))})),
        std::move(request), timeout,
        [this, &lane,
         index = results_.size() - 1](const Result<ports::Replied<protocol::FetchResponse>>& reply) {
          results_[index].quorum = quorum_in_reply(reply);
          // From a timer, so that `done` does not destroy a peer inside the peer's own call.
          if (--outstanding_ == 0)
            report_ = lane.after({}, [report = done_, results = results_] { report(results); });
        },
        kRaftFetchVersions);
  }
}

}  // namespace moldau::server
