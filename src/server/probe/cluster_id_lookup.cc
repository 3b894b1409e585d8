#include "server/probe/cluster_id_lookup.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "raft/driver/describe_controllers.h"
#include "raft/driver/raft_wire.h"

namespace moldau::server {
namespace {

constexpr Duration kLookupBackoff = std::chrono::milliseconds(100);

}  // namespace

ClusterIdLookup::ClusterIdLookup(io::Lane& lane, const RaftDriver& raft, Done done)
    : lane_(lane), raft_(raft), done_(std::move(done)), timer_(lane.after({}, [this] { attempt(); })) {}

// If this node has been elected before it could store the id, the voters that follow it state the id.
std::optional<std::string> ClusterIdLookup::id_from_requests() const {
  const auto& hints = raft_.cluster().hints();
  const BrokerId leader = raft_.leader().leader;
  if (const auto hint = hints.find(leader); hint != hints.end()) return hint->second.cluster_id;
  if (leader != raft_.options().node_id || hints.empty()) return std::nullopt;
  const std::string& first = hints.begin()->second.cluster_id;
  const bool agree =
      std::ranges::all_of(hints, [&](const auto& hint) { return hint.second.cluster_id == first; });
  return agree ? std::optional(first) : std::nullopt;
}

void ClusterIdLookup::attempt() {
  if (auto id = id_from_requests()) return finish(std::move(*id));
  const std::optional<io::Endpoint> at = raft_.leader().endpoint;
  if (!at) return retry();
  const RaftOptions& options = raft_.options();
  if (!leader_ || leader_->at() != *at)
    leader_ = options.peers->open(lane_, *at, {.client_id = raft_client_id(options.node_id)});
  describe_controllers_cluster(*leader_, options.request_timeout,
                               [this](const auto& reply) { on_reply(reply); });
}

void ClusterIdLookup::on_reply(const Result<ports::Replied<protocol::DescribeClusterResponse>>& reply) {
  // A Moldau controller states the id beside both errors below. Kafka's needs Alter on the cluster, and metadata.version 3.7-IV0.
  if (reply && !reply->message.cluster_id.empty()) return finish(std::string(reply->message.cluster_id));
  const ErrorCode error = reply ? static_cast<ErrorCode>(reply->message.error_code) : reply.error().code;
  if (error != ErrorCode::kClusterAuthorizationFailed && error != ErrorCode::kUnsupportedVersion)
    return retry();
  finish(fail(
      error,
      fmt::format("the quorum's leader at {} does not state the cluster id: DescribeCluster failed with {}",
                  leader_->at().text(), error_name(error))));
}

void ClusterIdLookup::retry() {
  timer_ = lane_.after(kLookupBackoff, [this] { attempt(); });
}

// From a timer, so that `done` does not destroy the peer inside the peer's own call.
void ClusterIdLookup::finish(Result<std::string> id) {
  timer_ = lane_.after({}, [done = done_, id = std::move(id)] { done(id); });
}

}  // namespace moldau::server
