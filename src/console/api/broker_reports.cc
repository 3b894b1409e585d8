#include "console/api/broker_reports.h"
#include "metadata/peers.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::console {

std::unexpected<Error> lacks_report(std::string_view node, std::string_view subject) {
  return fail(ErrorCode::kUnsupportedVersion,
              fmt::format("{} runs Apache Kafka, which does not report {}.", node, subject));
}

std::unexpected<Error> report_denied() {
  return fail(ErrorCode::kClusterAuthorizationFailed, "You may not describe the cluster.");
}

Result<json::Object> parse_report(Bytes report) {
  auto value = json::parse(as_text(report));
  if (!value || !value->is_object())
    return fail(ErrorCode::kUnknownServerError, "A node responded without a valid report.");
  return std::move(value->get_object());
}

Result<std::vector<BrokerId>> report_brokers(const Call& call) {
  TRY_ASSIGN(const auto metadata, call.cluster.metadata({}));
  TRY_ASSIGN(const io::Endpoint responded, call.cluster.reachable());
  std::vector<BrokerId> brokers;
  brokers.reserve(metadata->brokers.size());
  for (const auto& broker : metadata->brokers) brokers.emplace_back(broker.node_id);
  if (brokers.empty()) return fail(ErrorCode::kBrokerNotAvailable, "All brokers are fenced.");
  std::ranges::stable_partition(
      brokers, [&](BrokerId id) { return call.cluster.brokers().at(id).address == responded; });
  return brokers;
}

protocol::DescribeClusterRequest broker_report_request(ReportKind kind) {
  return {.report = std::to_underlying(kind)};
}

Result<json::Object> read_broker_report(
    BrokerId broker, const Result<client::Reply<protocol::DescribeClusterResponse>>& reply) {
  if (!reply)
    return fail(ErrorCode::kBrokerNotAvailable, fmt::format("Broker {} did not respond.", broker.value));
  const auto code = static_cast<ErrorCode>((*reply)->error_code);
  if (code == ErrorCode::kClusterAuthorizationFailed) return report_denied();
  auto report = parse_report((*reply)->report);
  if (report) return report;
  return fail(ErrorCode::kBrokerNotAvailable,
              fmt::format("Broker {} sent no report. {}", broker.value,
                          code == ErrorCode::kNone ? "Its version may have changed."
                                                   : (*reply)->error_message.value_or(error_name(code))));
}

Status for_each_broker_report(const Call& call, const WantedReport& wanted, Warnings& warnings,
                              const std::function<void(json::Object)>& take) {
  using Ask = client::Cluster::Ask<protocol::DescribeClusterRequest>;
  TRY_ASSIGN(std::vector<BrokerId> brokers, report_brokers(call));
  std::ranges::sort(brokers);
  std::vector<Ask> asks;
  for (const BrokerId broker : brokers) {
    if (runs_moldau(call.image, broker))
      asks.push_back({broker, broker_report_request(wanted.kind)});
    else if (call.image.broker(broker))
      warnings.add(
          lacks_report(fmt::format("Broker {}", broker.value), "its " + wanted.subject).error().message);
  }
  const auto replies = call.cluster.ask_each(
      std::span<const Ask>(asks), protocol::DescribeClusterRequest::kVersions, call.cluster.short_timeout());
  for (size_t i = 0; i < asks.size(); ++i) {
    auto report = read_broker_report(asks[i].broker, replies[i]);
    if (report)
      take(*std::move(report));
    else if (report.error().code == ErrorCode::kClusterAuthorizationFailed)
      return report_denied();
    else if (replies[i])
      warnings.add(report.error().message);
    else
      warnings.add_unresponsive({asks[i].broker}, wanted.subject + " counters");
  }
  return {};
}

}  // namespace moldau::console
