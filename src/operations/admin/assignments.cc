#include "operations/admin/assignments.h"

#include <algorithm>

#include "metadata/topic_names.h"
#include "operations/admin/disk_space.h"
#include "operations/admin/reassign_plan.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/list_partition_reassignments.h"

namespace moldau::client {
namespace {

template <class Request>
auto ask_source(Cluster& cluster, std::optional<BrokerId> source, const Request& request) {
  return source ? cluster.ask_broker(*source, request) : cluster.ask(request);
}

class AssignmentReader {
 public:
  AssignmentReader(Cluster& cluster, std::optional<BrokerId> source) : cluster_(cluster), source_(source) {}

  Result<Assignments> read() {
    TRY(read_metadata());
    TRY(look_again());
    view_.topics = after_;
    for (TopicInfo& topic : view_.topics)
      for (PartitionInfo& p : topic.partitions)
        if (!take(topic.name, p)) open_.emplace_back(&topic.name, &p);
    for (Retry retry(cluster_); !open_.empty();) {
      if (!retry.again(ErrorCode::kRequestTimedOut, "the replicas to stop changing"))
        return fail(ErrorCode::kRequestTimedOut,
                    "the replicas of topic " + *open_.front().first + " keep changing");
      TRY(look_again());
      std::erase_if(open_, [this](const auto& entry) { return take(*entry.first, *entry.second); });
    }
    std::ranges::sort(view_.running, {},
                      [](const Reassignment& r) { return std::tie(r.topic, r.partition); });
    return std::move(view_);
  }

 private:
  Status read_metadata() {
    protocol::MetadataRequest request;
    request.topics.reset();
    TRY_ASSIGN(const auto reply,
               source_ ? cluster_.ask_broker(*source_, request) : cluster_.metadata(request));
    if (reply->error_code != 0) return std::unexpected(answer_error("metadata", reply->error_code));
    before_ = std::exchange(after_, read_topics(reply.message));
    view_.brokers.clear();
    for (const auto& listed : reply->brokers)
      view_.brokers.push_back({BrokerId(listed.node_id),
                               {std::string(listed.host), static_cast<uint16_t>(listed.port)},
                               std::optional<std::string>(listed.rack)});
    return {};
  }

  Status look_again() {
    protocol::ListPartitionReassignmentsRequest request;
    request.timeout_ms = cluster_.timeout_ms();
    TRY_ASSIGN(const auto reply, ask_source(cluster_, source_, request));
    TRY_ASSIGN(listed_, read_reassignments(reply.message));
    view_.is_current = view_.is_current && await_current_metadata(cluster_, source_);
    return read_metadata();
  }

  // Brings the partition up to date. False: the last look does not tell its replicas.
  bool take(const std::string& topic, PartitionInfo& p) {
    const PartitionInfo *earlier = find_partition(before_, topic, p.index),
                        *later = find_partition(after_, topic, p.index);
    if (!later) return true;  // deleted meanwhile
    p = *later;
    const auto name_of = [](const Reassignment& r) {
      return std::pair<std::string_view, int32_t>(r.topic, r.partition);
    };
    const auto running =
        std::ranges::equal_range(listed_, std::pair<std::string_view, int32_t>(topic, p.index), {}, name_of);
    if (running.empty()) return earlier && earlier->replicas == later->replicas;
    p.replicas = view_.running.emplace_back(running.front()).replicas;
    return true;
  }

  Cluster& cluster_;
  const std::optional<BrokerId> source_;
  Assignments view_;
  std::vector<TopicInfo> before_, after_;
  std::vector<Reassignment> listed_;                                 // between those two
  std::vector<std::pair<const std::string*, PartitionInfo*>> open_;  // in view_
};

}  // namespace

std::vector<TopicInfo> Assignments::targets() const {
  std::vector<TopicInfo> all = topics;
  apply_targets(running, all);
  return all;
}

Result<Assignments> read_assignments(Cluster& cluster, std::optional<BrokerId> source) {
  return AssignmentReader(cluster, source).read();
}

Result<Assignments> current_assignments(Cluster& cluster) {
  TRY_ASSIGN(Assignments view, read_assignments(cluster));
  if (view.is_current) return view;
  return fail(ErrorCode::kRequestTimedOut,
              "the broker's metadata is behind the controller's; try again, or use another broker");
}

Result<std::map<int32_t, bool>> registered_brokers(Cluster& cluster) {
  TRY_ASSIGN(const auto active, cluster.metadata({}));
  std::map<int32_t, bool> all;
  for (const auto& broker : active->brokers) all[broker.node_id] = false;
  protocol::DescribeClusterRequest request;
  request.include_fenced_brokers = true;
  if (const auto reply = cluster.ask(request, {2, protocol::DescribeClusterRequest::kVersions.last}))
    for (const auto& broker : (*reply)->brokers) all.try_emplace(broker.broker_id, true);
  return all;
}

Result<std::vector<Error>> check_plan(Cluster& cluster, const Assignments& view,
                                      std::span<const ReassignmentWish> moves) {
  TRY_ASSIGN(const auto brokers, registered_brokers(cluster));
  std::set<int32_t> registered;
  for (const auto& entry : brokers) registered.insert(entry.first);
  for (const TopicInfo& topic : view.topics)  // for a cluster that does not list its fenced brokers
    for (const PartitionInfo& partition : topic.partitions)
      for (const int32_t id : partition.offline)
        if (id >= 0) registered.insert(id);
  return check_moves(moves, view.topics, registered, cordoned_brokers(cluster));
}

// A broker reports the offset of the last metadata record that it has applied as the epoch of its features (KIP-584).
bool await_current_metadata(Cluster& cluster, std::optional<BrokerId> source) {
  protocol::DescribeQuorumRequest describe;
  describe.topics.push_back({kClusterMetadataTopic, {{0}}});
  const auto quorum = ask_source(cluster, source, describe);
  if (!quorum || (*quorum)->topics.empty() || (*quorum)->topics.front().partitions.empty()) return true;
  const int64_t last_committed = (*quorum)->topics.front().partitions.front().high_watermark - 1;
  protocol::ApiVersionsRequest request;
  request.client_software_name = "moldau";
  request.client_software_version = "0";
  for (Retry retry(cluster, cluster.timeout() / 4);;) {
    const auto reply = ask_source(cluster, source, request);
    if (reply && (*reply)->finalized_features_epoch >= last_committed) return true;
    if (!retry.again(ErrorCode::kRequestTimedOut, "the broker to apply the controller's changes"))
      return false;
  }
}

}  // namespace moldau::client
