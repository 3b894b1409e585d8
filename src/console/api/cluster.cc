#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/cluster_metadata.h"
#include "console/api/handlers.h"
#include "console/api/topic_lookup.h"
#include "console/api/warnings.h"
#include "metadata/cluster_image.h"
#include "operations/admin/disk_space.h"
#include "operations/operate/quorum.h"

namespace moldau::console {
namespace {

using QuorumPartition = protocol::DescribeQuorumResponse::PartitionData;

constexpr int64_t kSilentObserverMs = 2000;  // an observer fetches twice a second

json::Object quorum_to_json(const QuorumPartition& quorum, const ClusterImage& image) {
  using Member = protocol::DescribeQuorumResponse::ReplicaState;
  // The leader reports its present time as its own last fetch.
  const auto found = std::ranges::find(quorum.current_voters, quorum.leader_id, &Member::replica_id);
  const auto observing = std::ranges::find(quorum.observers, quorum.leader_id, &Member::replica_id);
  const Member leader = found != quorum.current_voters.end() ? *found
                        : observing != quorum.observers.end()
                            ? *observing
                            : Member{.log_end_offset = quorum.high_watermark};
  const auto behind = [](int64_t own, int64_t leaders) {
    return own < 0 || leaders < 0 ? json::Value() : json::Value(std::max<int64_t>(leaders - own, 0));
  };
  json::Array members;
  for (const bool voter : {true, false}) {
    std::vector<Member> sorted = voter ? quorum.current_voters : quorum.observers;
    // The leader remembers an observer for five minutes, also one that has been removed from the cluster.
    std::erase_if(sorted, [&](const Member& member) {
      return !voter && !image.broker(BrokerId(member.replica_id)) &&
             ms_between(member.last_fetch_timestamp, leader.last_fetch_timestamp) > kSilentObserverMs;
    });
    std::ranges::sort(sorted, {}, &Member::replica_id);
    for (const Member& member : sorted)
      members.push_back(json::Object{
          {"id", member.replica_id},
          {"voter", voter},
          {"lag", behind(member.log_end_offset, leader.log_end_offset)},
          {"last_fetch_age_ms", behind(member.last_fetch_timestamp, leader.last_fetch_timestamp)}});
  }
  return {{"leader", quorum.leader_id},
          {"epoch", quorum.leader_epoch},
          {"high_watermark", quorum.high_watermark},
          {"members", std::move(members)}};
}

json::Value quorum_or_warning(const Call& call, Warnings& warnings) {
  const auto reply = ask_controller_briefly(call.cluster, client::quorum_request());
  ErrorCode error = reply ? static_cast<ErrorCode>(reply->message.error_code) : reply.error().code;
  if (error == ErrorCode::kNone) {
    const auto& topics = reply->message.topics;
    error = topics.empty() || topics.front().partitions.empty()
                ? ErrorCode::kUnknownServerError
                : static_cast<ErrorCode>(topics.front().partitions.front().error_code);
    if (error == ErrorCode::kNone) return quorum_to_json(topics.front().partitions.front(), call.image);
  }
  if (error == ErrorCode::kClusterAuthorizationFailed)
    warnings.add("You may not describe the cluster, so the quorum is not shown.");
  else if (!reply || is_retriable(error))
    warnings.add("No active controller responded, so the quorum is not shown.");
  else
    warnings.add(fmt::format("The quorum is not shown: {}.", error_name(error)));
  return nullptr;
}

json::Array log_dirs_to_json(const std::vector<client::LogDirSpace>& dirs) {
  json::Array out;
  for (const client::LogDirSpace& dir : dirs)
    if (dir.total_bytes && dir.free_bytes)
      out.push_back(json::Object{
          {"path", dir.path}, {"total_bytes", *dir.total_bytes}, {"free_bytes", *dir.free_bytes}});
  return out;
}

}  // namespace

Result<json::Object> get_cluster(const Call& call) {
  TRY_ASSIGN(const auto registered, describe_registrations(call.cluster));
  TRY_ASSIGN(client::PartitionTotals counts, client::count_partitions(call.cluster));
  // A stalled broker must not hold up the page.
  auto disks = client::describe_disk_space(call.cluster, call.cluster.short_timeout() / 2);
  const std::set<int32_t> cordoned = client::cordoned_brokers(disks);
  json::Array brokers;
  for (const auto& broker : registered->brokers) {
    json::Object one = broker_to_json(broker);
    one["replicas"] = counts.replicas[BrokerId(broker.broker_id)];
    one["leaders"] = counts.leaders[BrokerId(broker.broker_id)];
    one["log_dirs"] = log_dirs_to_json(disks[BrokerId(broker.broker_id)]);
    if (cordoned.contains(broker.broker_id)) one["cordoned"] = true;
    brokers.push_back(std::move(one));
  }
  Warnings warnings;
  json::Value quorum = quorum_or_warning(call, warnings);
  return json::Object{{"cluster_id", registered->cluster_id},
                      {"brokers", std::move(brokers)},
                      {"topics", counts.topics - counts.internal_topics},
                      {"partitions", counts.partitions},
                      {"hides_topics", std::cmp_less(counts.topics, call.image.topics().size())},
                      {"quorum", std::move(quorum)},
                      {"warnings", warnings.to_json()}};
}

}  // namespace moldau::console
