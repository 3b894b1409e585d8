#include "operations/mirror/mirror_status.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/messages/alter_mirror.h"

namespace moldau::client {
namespace {

using MirrorReply = Reply<protocol::DescribeMirrorResponse>;
using MirrorMap = std::map<std::string, MirrorStatus>;

Result<std::map<BrokerId, Result<MirrorReply>>> ask_about_mirrors(
    Cluster& cluster, const protocol::DescribeMirrorRequest& request, Duration limit) {
  TRY_ASSIGN(const auto metadata, cluster.metadata({}));
  std::vector<Cluster::Ask<protocol::DescribeMirrorRequest>> asks;
  asks.reserve(metadata->brokers.size());
  for (const auto& broker : metadata->brokers) asks.push_back({BrokerId(broker.node_id), request});
  if (asks.empty()) return fail(ErrorCode::kBrokerNotAvailable, "the cluster lists no brokers");
  auto replies = cluster.ask_each<protocol::DescribeMirrorRequest>(asks, {0, 0}, limit);
  std::map<BrokerId, Result<MirrorReply>> by_broker;
  for (size_t i = 0; i < asks.size(); ++i) {
    auto& reply = replies[i];
    if (reply && (*reply)->error_code != 0)
      reply = std::unexpected(answer_error(fmt::format("broker {}", asks[i].broker.value),
                                           (*reply)->error_code, (*reply)->error_message));
    by_broker.emplace(asks[i].broker, std::move(reply));
  }
  return by_broker;
}

void merge_mirrored_topic(MirrorStatus& status, const mirror::DescribedTopic& given) {
  const auto [at, is_new] = status.topics.try_emplace(std::string(given.name), given);
  mirror::DescribedTopic& topic = at->second;
  if (is_new) topic.partitions.clear();
  if (topic.state != given.state || topic.topic_id != given.topic_id || (is_new && status.frames.size() > 1))
    status.is_unanimous = false;
  while (std::ssize(topic.partitions) < given.partition_count)
    topic.partitions.push_back({.partition_index = static_cast<int32_t>(topic.partitions.size())});
  for (const mirror::DescribedPartition& partition : given.partitions) {
    const auto index = static_cast<size_t>(partition.partition_index);
    if (index < topic.partitions.size() && partition.leader_epoch >= topic.partitions[index].leader_epoch)
      topic.partitions[index] = partition;
  }
}

void merge_mirrors(MirrorMap& mirrors, const MirrorReply& reply) {
  for (const auto& given : reply->mirrors) {
    MirrorStatus& status = mirrors[std::string(given.name)];
    status.name = given.name;
    status.frames.push_back(reply.frame);
    for (const auto& [key, value] : given.settings) status.settings.values[std::string(key)] = value;
    for (const std::string_view problem : given.problems) status.problems.emplace(problem);
    for (const std::string_view group : given.local_groups) status.local_groups.emplace(group);
    for (const mirror::DescribedTopic& topic : reply->topics)
      if (topic.mirror == given.name) merge_mirrored_topic(status, topic);
  }
}

Result<MirrorMap> describe_mirrors(Cluster& cluster, const protocol::DescribeMirrorRequest& request) {
  TRY_ASSIGN(const auto replies, ask_about_mirrors(cluster, request, cluster.short_timeout()));
  MirrorMap mirrors;
  std::vector<Error> failures;
  for (const auto& [broker, reply] : replies)
    reply ? merge_mirrors(mirrors, *reply) : failures.push_back(reply.error());
  if (failures.size() == replies.size()) return std::unexpected(failures.front());
  for (auto& [name, status] : mirrors)
    for (const Error& failure : failures) status.problems.insert(failure.message);
  return mirrors;
}

}  // namespace

Result<MirrorMap> all_mirrors(Cluster& cluster) {
  return describe_mirrors(cluster, {});
}

Result<MirrorStatus> mirror_status(Cluster& cluster, const MirrorScope& scope, bool refresh) {
  TRY(mirror::validate_mirror_name(scope.name));
  TRY_ASSIGN(MirrorMap mirrors, describe_mirrors(cluster, {.name = scope.name, .refresh = refresh}));
  if (!mirrors.contains(scope.name))
    return fail(ErrorCode::kResourceNotFound,
                fmt::format("mirror {} does not exist; `moldau mirror list` shows the mirrors", scope.name));
  MirrorStatus status = std::move(mirrors[scope.name]);
  for (const std::string& topic : scope.topics)
    if (!status.topics.contains(topic))
      return fail(ErrorCode::kResourceNotFound, fmt::format("mirror {} has no topic {}", scope.name, topic));
  if (!scope.topics.empty())
    std::erase_if(status.topics, [&](const auto& entry) {
      return std::ranges::find(scope.topics, entry.first) == scope.topics.end();
    });
  return status;
}

Result<std::string> probe_mirror_source(Cluster& cluster, const std::string& name, const Warn& warn) {
  TRY(mirror::validate_mirror_name(name));
  TRY_ASSIGN(const auto replies,
             ask_about_mirrors(cluster, {.name = name, .probe = true}, cluster.timeout()));
  std::string id;
  std::set<std::string_view> shown;
  for (const auto& [broker, reply] : replies) {
    if (!reply) return std::unexpected(reply.error());
    if (!id.empty() && id != (*reply)->probed_cluster_id)
      return invalid_config(
          fmt::format("{}.properties leads to another cluster on broker {} than on broker {}", name,
                      broker.value, replies.begin()->first.value));
    id = (*reply)->probed_cluster_id;
    for (const auto& mirror : (*reply)->mirrors)
      for (const std::string_view warning : mirror.problems)
        if (shown.insert(warning).second) warn(std::string(warning));
  }
  return id;
}

Status alter_mirror(Cluster& cluster, const MirrorScope& scope, std::string_view action,
                    const config::Properties& settings) {
  protocol::AlterMirrorRequest request{scope.name, action, {scope.topics.begin(), scope.topics.end()}, {}};
  for (const auto& [key, value] : settings) request.settings.push_back({key, value});
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  if (reply->error_code == 0) return {};
  return std::unexpected(answer_error(scope.name, reply->error_code, reply->error_message));
}

Result<MirrorStatus> await_mirror(Cluster& cluster, const MirrorScope& scope, Duration limit,
                                  const std::function<Result<std::string>(const MirrorStatus&)>& awaited) {
  const Instant began = cluster.wire().now();
  for (Instant next_notice = began + kNoticeableWait;;) {
    auto status = mirror_status(cluster, scope, true);
    std::string missing =
        status ? "all brokers to show the change" : "this error to pass: " + status.error().message;
    if (status && status->is_unanimous) {
      TRY_ASSIGN(missing, awaited(*status));
    } else if (!status && status.error().code == ErrorCode::kClusterAuthorizationFailed) {
      return status;
    }
    if (missing.empty()) return status;
    const Instant now = cluster.wire().now();
    if (now - began >= limit) return fail(ErrorCode::kRequestTimedOut, "gave up waiting for " + missing);
    if (now >= next_notice) {
      cluster.report_wait(missing);
      next_notice = now + std::chrono::seconds(10);
    }
    cluster.wire().pause(
        std::clamp<Duration>((now - began) / 4, std::chrono::milliseconds(100), std::chrono::seconds(2)));
  }
}

}  // namespace moldau::client
