#include "raft/driver/cluster_check.h"

#include "protocol/messages/describe_cluster.h"

namespace moldau {
namespace {

constexpr size_t kMaxLoggedNodes = 100;  // remembered, so that each is logged once
constexpr Duration kLookupInterval = std::chrono::seconds(5);
constexpr int8_t kOfControllers = 2;  // DescribeCluster's endpoint type, from version 1 on
constexpr protocol::VersionRange kWithEndpointType{1, protocol::DescribeClusterRequest::kVersions.last};

std::string cluster_mismatch(const std::string& who, std::string_view theirs, const std::string& own) {
  return who + " belongs to cluster " + std::string(theirs) + ", this node to cluster " + own;
}

// `whose` names the rejected node; `id` is the other cluster's.
std::string mismatch_remedy(const std::string& whose, std::string_view id) {
  return ". Set the correct controllers in " + whose +
         " configuration, or format empty directories there for the other cluster: "
         "moldau storage format --cluster-id " +
         std::string(id) + " --config FILE";
}

}  // namespace

ErrorCode ClusterCheck::check(const RaftSender& sender) {
  const ErrorCode error = core_.cluster.check(sender.cluster_id);
  if (error != ErrorCode::kNone) {
    if (logged_.size() < kMaxLoggedNodes && logged_.emplace(sender.id, *sender.cluster_id).second) {
      const std::string who = sender.id == kNoBroker ? "a node" : "node " + std::to_string(sender.id.value);
      core_.log_limited(io::Level::kError, cluster_mismatch(who, *sender.cluster_id, *core_.cluster.own()) +
                                               " and rejects its requests" +
                                               mismatch_remedy(who + "'s", *core_.cluster.own()));
    }
    return error;
  }
  if (!core_.quorum.voters().find(sender.id)) return error;
  core_.cluster.note(sender.id, sender.cluster_id, sender.knows_own_levels);
  if (sender.log_end && core_.quorum.fresh())
    core_.enter([this, sender] {
      core_.quorum.on_voter_heard(sender.id, sender.cluster_id.has_value(), *sender.log_end, core_.now());
    });
  return error;
}

void ClusterCheck::on_refused_by(ports::Peer& peer) {
  const Instant now = core_.now();
  if (!refused_by_.empty() || now < next_lookup_) return;
  next_lookup_ = now + kLookupInterval;
  ports::Kept<protocol::DescribeClusterRequest> request;
  request.message.endpoint_type = kOfControllers;
  ports::ask<protocol::DescribeClusterRequest>(
      peer, std::move(request), core_.options.request_timeout,
      core_.guard([this, at = peer.at().text()](
                      const Result<ports::Replied<protocol::DescribeClusterResponse>>& reply) {
        if (!reply || reply->message.error_code != 0 || !core_.cluster.own()) return;
        const std::string_view theirs = reply->message.cluster_id;
        refused_by_ = cluster_mismatch(at, theirs, *core_.cluster.own());
        core_.log(io::Level::kError,
                  refused_by_ + ", so its requests are rejected" + mismatch_remedy("this node's", theirs));
      }),
      kWithEndpointType);
}

}  // namespace moldau
