// RaftDriver: nodes of other clusters, which have been given this one's controllers, or the other way round. Each side says both ids.
#include "protocol/messages/describe_cluster.h"
#include "raft/driver/raft_driver.h"

namespace moldau {
namespace {

constexpr size_t kMostStrangers = 100;                   // that are remembered, so that each is told of once
constexpr Duration kAskAgain = std::chrono::seconds(5);  // which cluster a node is of
constexpr int8_t kOfControllers = 2;                     // DescribeCluster's endpoint type, from version 1 on
constexpr protocol::VersionRange kWithEndpointType{1, protocol::DescribeClusterRequest::kVersions.last};

std::string apart(const std::string& who, std::string_view theirs, const std::string& own) {
  return who + " belongs to cluster " + std::string(theirs) + ", this node to cluster " + own;
}

// `whose`: of the one that is refused; `id`: of the other cluster.
std::string way_out(const std::string& whose, std::string_view id) {
  return ". Set the correct controllers in " + whose +
         " configuration, or format empty directories there for the other cluster: "
         "moldau storage format --cluster-id " +
         std::string(id) + " --config FILE";
}

}  // namespace

ErrorCode RaftDriver::hear(const RaftSender& sender) {
  const ErrorCode error = cluster_.check(sender.cluster_id);
  if (error != ErrorCode::kNone) {
    if (strangers_.size() < kMostStrangers && strangers_.emplace(sender.id, *sender.cluster_id).second) {
      const std::string who = sender.id == kNoBroker ? "a node" : "node " + std::to_string(sender.id.value);
      runtime_.logger().limited(io::Level::kError, kComponent,
                                apart(who, *sender.cluster_id, *cluster_.own()) +
                                    " and rejects its requests" + way_out(who + "'s", *cluster_.own()));
    }
    return error;
  }
  if (!quorum_.voters().find(sender.id)) return error;
  cluster_.note(sender.id, sender.cluster_id, sender.knows_own_levels);
  if (sender.log_end && quorum_.fresh())
    enter([this, sender] {
      quorum_.on_voter_heard(sender.id, sender.cluster_id.has_value(), *sender.log_end, lane_.clock().now());
    });
  return error;
}

// It has refused a request of this node, and its answer doesn't say which cluster it is of.
void RaftDriver::ask_which_cluster(ports::Peer& peer) {
  const Instant now = lane_.clock().now();
  if (!refused_by_.empty() || now < ask_which_cluster_from_) return;
  ask_which_cluster_from_ = now + kAskAgain;
  ports::Kept<protocol::DescribeClusterRequest> request;
  request.message.endpoint_type = kOfControllers;
  ports::ask<protocol::DescribeClusterRequest>(
      peer, std::move(request), options_.request_timeout,
      [this, life = std::weak_ptr(life_),
       at = peer.at().text()](Result<ports::Replied<protocol::DescribeClusterResponse>> reply) {
        if (life.expired() || !reply || reply->message.error_code != 0 || !cluster_.own()) return;
        const std::string_view theirs = reply->message.cluster_id;
        refused_by_ = apart(at, theirs, *cluster_.own());
        runtime_.logger().error(
            kComponent, refused_by_ + ", so its requests are rejected" + way_out("this node's", theirs));
      },
      kWithEndpointType);
}

}  // namespace moldau
