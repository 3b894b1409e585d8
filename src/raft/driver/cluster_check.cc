#include "raft/driver/cluster_check.h"

#include <fmt/format.h>

#include "protocol/messages/describe_quorum.h"
#include "raft/driver/describe_controllers.h"
#include "raft/driver/raft_wire.h"
#include "raft/static_voters.h"

namespace moldau {
namespace {

constexpr size_t kMaxLoggedNodes = 100;  // remembered, so that each is logged once
constexpr Duration kLookupInterval = std::chrono::seconds(5);

std::string cluster_mismatch(const std::string& who, std::string_view theirs, const std::string& own) {
  return who + " belongs to cluster " + std::string(theirs) + ", this node to cluster " + own;
}

// `whose` names the rejected node.
std::string mismatch_remedy(const std::string& whose) {
  return ". If both were in one cluster before, restore cluster.id in meta.properties on the one that "
         "differs from all other nodes. Otherwise set the correct controllers in " +
         whose + " configuration, or start it with empty directories, so that it joins the other cluster";
}

using QuorumReply = Result<ports::Replied<protocol::DescribeQuorumResponse>>;

// Empty: the reply does not list them.
std::vector<ReplicaKey> described_voters(const QuorumReply& reply) {
  std::vector<ReplicaKey> voters;
  const auto* partition = reply ? only_partition(reply->message) : nullptr;
  if (!partition || partition->error_code != 0) return voters;
  for (const auto& voter : partition->current_voters)
    voters.push_back({BrokerId(voter.replica_id), voter.replica_directory_id});
  return voters;
}

ErrorCode describe_quorum_error(const QuorumReply& reply) {
  if (!reply) return reply.error().code;
  const auto* partition = only_partition(reply->message);
  return static_cast<ErrorCode>(partition ? partition->error_code : reply->message.error_code);
}

}  // namespace

ErrorCode ClusterCheck::check(const RaftSender& sender) {
  const ErrorCode error = core_.cluster.check(sender.cluster_id);
  if (error != ErrorCode::kNone) {
    if (logged_.size() < kMaxLoggedNodes && logged_.emplace(sender.id, *sender.cluster_id).second) {
      const std::string who = sender.id == kNoBroker ? "a node" : "node " + std::to_string(sender.id.value);
      core_.log_limited(io::Level::kError, cluster_mismatch(who, *sender.cluster_id, *core_.cluster.own()) +
                                               " and rejects its requests" + mismatch_remedy(who + "'s"));
    }
    return error;
  }
  if (!core_.quorum.voters().find(sender.id)) return error;
  core_.cluster.note(sender.id, sender.cluster_id, sender.knows_own_levels);
  if (sender.log_end && core_.quorum.compares_logs(core_.now()))
    core_.enter([this, sender] {
      core_.quorum.on_voter_heard(sender.id, sender.cluster_id.has_value(), *sender.log_end, core_.now());
    });
  return error;
}

void ClusterCheck::on_refused_by(ports::Peer& peer) {
  const Instant now = core_.now();
  if (!refused_by_.empty() || now < next_lookup_) return;
  next_lookup_ = now + kLookupInterval;
  describe_controllers_cluster(
      peer, core_.options.request_timeout,
      core_.guard([this, at = peer.at().text()](
                      const Result<ports::Replied<protocol::DescribeClusterResponse>>& reply) {
        if (!reply || reply->message.error_code != 0 || !core_.cluster.own()) return;
        const std::string_view theirs = reply->message.cluster_id;
        refused_by_ = cluster_mismatch(at, theirs, *core_.cluster.own());
        core_.log(io::Level::kError,
                  refused_by_ + ", so its requests are rejected" + mismatch_remedy("this node's"));
      }));
}

// Not from the leader-change record: a new node begins with a snapshot, and never sees that record.
bool ClusterCheck::check_voters(ports::Peer& leader) {
  if (voters_ == Voters::kChecked || core_.quorum.is_dynamic() || !core_.quorum.is_voter()) return true;
  if (std::exchange(voters_, Voters::kRequested) == Voters::kRequested) return false;
  ports::Kept<protocol::DescribeQuorumRequest> request;
  auto& topic = request.message.topics.emplace_back();
  topic.topic_name = kClusterMetadataTopic;
  topic.partitions.emplace_back();
  ports::ask<protocol::DescribeQuorumRequest>(
      leader, std::move(request), core_.options.request_timeout,
      core_.guard([this, id = core_.quorum.leader().leader](const QuorumReply& reply) {
        voters_ = Voters::kUnchecked;
        if (core_.ended()) return;
        if (const auto voters = described_voters(reply); !voters.empty()) return on_leader_voters(id, voters);
        const ErrorCode error = describe_quorum_error(reply);
        // Repeating the request would not help, and the node was allowed to vote without it in earlier releases.
        const bool lasting =
            error == ErrorCode::kClusterAuthorizationFailed || error == ErrorCode::kUnsupportedVersion;
        if (lasting) voters_ = Voters::kChecked;
        core_.log_limited(
            io::Level::kWarn,
            fmt::format("cannot compare controller.quorum.voters with the voters of leader {}: "
                        "DescribeQuorum failed with {}; {}",
                        id.value, error_name(error), lasting ? "following it unchecked" : "retrying"));
      }));
  return false;
}

void ClusterCheck::on_leader_voters(BrokerId leader, const std::vector<ReplicaKey>& voters) {
  if (agrees_with_leader(core_.quorum.voters(), voters)) {
    voters_ = Voters::kChecked;
    return;
  }
  std::vector<BrokerId> ids;
  ids.reserve(voters.size());
  for (const ReplicaKey& voter : voters) ids.push_back(voter.id);
  core_.fault(
      {ErrorCode::kInconsistentVoterSet,
       fmt::format("refusing to join the quorum of leader {0}: its voters are {1}, but this node's "
                   "controller.quorum.voters has {2}. A static quorum cannot change its voters. Leave "
                   "the leader's list as it is, and set the same list here; a node that is not in it "
                   "can only be a broker. To add a controller, make the quorum dynamic first "
                   "(docs/concepts/quorum.md)",
                   leader.value, join_node_ids(ids), join_node_ids(core_.quorum.voters().ids()))});
}

}  // namespace moldau
