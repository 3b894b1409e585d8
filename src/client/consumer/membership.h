// Membership: this program as one member of a classic consumer group. Every call waits for its response.
//
// The member is eager: it stops reading all of its partitions before it rejoins. That is also valid in a cooperative group.
// Each call follows a coordinator that moves or loads, for up to the cluster's timeout.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/consumer/assignors.h"

namespace moldau::protocol {
struct JoinGroupResponse;
}

namespace moldau::client {

using PartitionOffsets = std::map<TopicPartitionName, int64_t>;

// Whether the error of a call means that the member must join again.
bool needs_rejoin(ErrorCode error);

class Membership {
 public:
  // join() returns early, with an error, once `stop_requested` is true.
  Membership(Cluster& cluster, std::string group, std::vector<std::string> topics,
             std::function<bool()> stop_requested);

  // Takes part in a rebalance, and returns the partitions that this member got.
  Result<std::set<TopicPartitionName>> join();
  // The leader also fails with REBALANCE_IN_PROGRESS when the number of the group's partitions has changed.
  Status heartbeat();
  Status commit(const PartitionOffsets& offsets);
  Status leave();

 private:
  using EncodedAssignments = std::map<std::string, std::string>;  // by member id

  Result<std::set<TopicPartitionName>> join_once();
  Result<EncodedAssignments> assign_as_leader(const protocol::JoinGroupResponse& joined);
  Result<PartitionCounts> count_partitions(const std::vector<std::string>& topics);
  Status check(ErrorCode error);
  // `waits_for_members`: the coordinator delays the response until the rebalance is over.
  template <class Request>
  Result<Reply<typename Request::Response>> call(const Request& request, bool waits_for_members = false);

  Cluster& cluster_;
  const std::string group_;
  const std::vector<std::string> topics_;
  const std::function<bool()> stop_requested_;
  std::optional<BrokerId> coordinator_;
  std::string member_id_;
  int32_t generation_ = -1;
  PartitionCounts assigned_counts_;  // empty unless this member is the leader
  Instant counted_at_{};
};

}  // namespace moldau::client
