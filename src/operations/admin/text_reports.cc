#include "operations/admin/text_reports.h"

#include <utility>

#include "protocol/messages/describe_cluster.h"

namespace moldau::client {
namespace {

Result<std::string> text_of_report(const Result<Reply<protocol::DescribeClusterResponse>>& reply) {
  if (!reply) return std::unexpected(reply.error());
  const auto& response = reply->message;
  const auto code = static_cast<ErrorCode>(response.error_code);
  if (code == ErrorCode::kInvalidRequest || !response.cluster_id.empty())
    return fail(ErrorCode::kUnsupportedVersion, "the node runs Apache Kafka or an older Moldau");
  if (code != ErrorCode::kNone)
    return std::unexpected(answer_error("the report", response.error_code, response.error_message));
  return std::string(as_text(response.report));
}

}  // namespace

std::map<BrokerId, Result<std::string>> request_broker_texts(Cluster& cluster, ReportKind kind,
                                                             Duration limit) {
  using Request = protocol::DescribeClusterRequest;
  std::vector<Cluster::Ask<Request>> asks;
  asks.reserve(cluster.brokers().size());
  for (const auto& entry : cluster.brokers())
    asks.push_back({entry.first, {.report = std::to_underlying(kind)}});
  const auto replies = cluster.ask_each(std::span(std::as_const(asks)), Request::kVersions, limit);
  std::map<BrokerId, Result<std::string>> texts;
  for (size_t i = 0; i < asks.size(); ++i) texts.emplace(asks[i].broker, text_of_report(replies[i]));
  return texts;
}

Result<std::string> request_broker_text(Cluster& cluster, BrokerId broker, ReportKind kind, Duration limit) {
  return text_of_report(cluster.ask_broker(
      broker, protocol::DescribeClusterRequest{.report = std::to_underlying(kind)}, limit));
}

Result<std::string> request_node_text(Cluster& cluster, ReportKind kind) {
  return text_of_report(cluster.ask(protocol::DescribeClusterRequest{.report = std::to_underlying(kind)}));
}

std::vector<BrokerReport> request_broker_reports(Cluster& cluster, std::span<const BrokerId> brokers,
                                                 ReportKind kind, Duration limit, std::string_view group) {
  using Request = protocol::DescribeClusterRequest;
  Request request{.report = std::to_underlying(kind)};
  request.report_group = group;
  std::vector<Cluster::Ask<Request>> asks;
  for (const BrokerId broker : brokers) asks.push_back({broker, request});
  std::vector<BrokerReport> reports;
  for (const auto& reply : cluster.ask_each<Request>(asks, Request::kVersions, limit))
    reports.push_back(!reply ? BrokerReport()
                             : BrokerReport{true, ErrorCode{(*reply)->error_code},
                                            std::optional<std::string>((*reply)->error_message),
                                            std::string(as_text((*reply)->report))});
  return reports;
}

}  // namespace moldau::client
