#include "operations/storage/storage_nodes.h"

#include <fmt/format.h>

#include "client/topics.h"
#include "metadata/topic_names.h"
#include "operations/admin/overview.h"

namespace moldau::client {
namespace {

Result<health::StorageReport> read_storage_reply(
    int32_t node, const Result<Reply<protocol::DescribeClusterResponse>>& reply) {
  auto report = reply ? health::read_storage_report(reply->message) : std::unexpected(reply.error());
  if (!report) report.error().message = fmt::format("node {}: {}", node, report.error().message);
  return report;
}

Status check_storage_topic(Cluster& cluster, const std::string& topic) {
  TRY_ASSIGN(const auto topics, named_topics(cluster, std::span(&topic, 1)));
  for (const TopicInfo& found : topics)
    if (found.error != ErrorCode::kNone) return std::unexpected(no_topic(found));
  return {};
}

// The error of the requested node, or of the only one, is returned. Other errors go to `skipped`.
Result<health::StorageReports> reports_among(StorageReplies replies, std::optional<int32_t> node,
                                             const std::function<void(const Error&)>& skipped) {
  health::StorageReports reports;
  for (auto& [id, report] : replies) {
    if (node && id != *node) continue;
    if (report)
      reports[id] = *std::move(report);
    else if (node || replies.size() == 1)
      return std::unexpected(report.error());
    else
      skipped(report.error());
  }
  if (reports.empty()) return fail(ErrorCode::kBrokerNotAvailable, "no node has returned a report");
  return reports;
}

}  // namespace

StorageQuery storage_query(StorageAction action, std::string_view topic) {
  StorageQuery query;
  query.action = std::to_underlying(action);
  query.topic_name = topic;
  return query;
}

StorageReplies StorageNodes::ask(const std::set<int32_t>& nodes, const StorageQuery& query) {
  StorageReplies replies;
  std::vector<Cluster::Ask<protocol::DescribeClusterRequest>> asks;
  for (const int32_t node : nodes) {
    protocol::DescribeClusterRequest request;
    request.storage = query;
    if (const auto forwarder = forwarders_.find(node); forwarder != forwarders_.end()) {
      request.storage.controller_id = node;
      replies.emplace(
          node, read_storage_reply(node, cluster_.ask_broker(BrokerId(forwarder->second), request, limit_)));
    } else {
      asks.push_back({BrokerId(node), request});
    }
  }
  const auto direct =
      cluster_.ask_each(std::span(std::as_const(asks)), protocol::DescribeClusterRequest::kVersions, limit_);
  for (size_t i = 0; i < asks.size(); ++i)
    replies.emplace(asks[i].broker.value, read_storage_reply(asks[i].broker.value, direct[i]));
  return replies;
}

StorageReplies StorageNodes::discover(const std::set<int32_t>& brokers, std::string_view topic) {
  const StorageQuery query = storage_query(StorageAction::kDescribe, topic);
  StorageReplies replies = ask(brokers, query);
  std::set<int32_t> controllers;
  for (const auto& [broker, report] : replies) {
    if (!report) continue;
    for (const int32_t id : report->controllers)
      if (!brokers.contains(id) && controllers.insert(id).second) forwarders_[id] = broker;
  }
  if (topic.empty() || topic == kClusterMetadataTopic) replies.merge(ask(controllers, query));
  return replies;
}

Result<health::StorageReports> StorageNodes::select(std::optional<int32_t> node, const std::string& topic,
                                                    const std::function<void(const Error&)>& skipped) {
  if (!topic.empty() && topic != kClusterMetadataTopic) TRY(check_storage_topic(cluster_, topic));
  TRY(cluster_.learn_brokers());
  TRY_ASSIGN(const auto listed, describe_cluster(cluster_, "the cluster"));
  std::set<int32_t> brokers;
  StorageReplies replies;
  for (const auto& broker : listed->brokers) {
    if (broker.is_fenced)
      replies.emplace(broker.broker_id, fail(ErrorCode::kBrokerNotAvailable,
                                             fmt::format("node {}: the broker is fenced", broker.broker_id)));
    else
      brokers.insert(broker.broker_id);
  }
  replies.merge(node && brokers.contains(*node) ? ask({*node}, storage_query(StorageAction::kDescribe, topic))
                                                : discover(brokers, topic));
  if (node && !replies.contains(*node))
    return fail(
        ErrorCode::kBrokerIdNotRegistered,
        forwarders_.contains(*node)
            ? fmt::format("node {} is only a controller, so it has no topics", *node)
            : fmt::format("node {} is neither a registered broker nor a voter that looks for damage", *node));
  return reports_among(std::move(replies), node, skipped);
}

}  // namespace moldau::client
