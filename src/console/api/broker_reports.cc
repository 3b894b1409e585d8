#include "console/api/broker_reports.h"
#include "metadata/peers.h"

#include <fmt/format.h>

#include <algorithm>
#include "operations/admin/text_reports.h"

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

namespace {

Result<json::Object> read_broker_report(BrokerId broker, const client::BrokerReport& reply) {
  if (!reply.has_responded)
    return fail(ErrorCode::kBrokerNotAvailable, fmt::format("Broker {} did not respond.", broker.value));
  if (reply.error == ErrorCode::kClusterAuthorizationFailed) return report_denied();
  auto report = parse_report(as_bytes(reply.content));
  if (report) return report;
  return fail(ErrorCode::kBrokerNotAvailable,
              fmt::format("Broker {} sent no report. {}", broker.value,
                          reply.error == ErrorCode::kNone
                              ? "Its version may have changed."
                              : reply.error_message.value_or(std::string(error_name(reply.error)))));
}

}  // namespace

Result<json::Object> request_broker_report(const Call& call, BrokerId broker, ReportKind kind, Duration limit,
                                           std::string_view group) {
  return read_broker_report(
      broker,
      client::request_broker_reports(call.cluster, std::span(&broker, 1), kind, limit, group).front());
}

Status for_each_broker_report(const Call& call, const WantedReport& wanted, Warnings& warnings,
                              const std::function<void(json::Object)>& take) {
  TRY_ASSIGN(std::vector<BrokerId> brokers, report_brokers(call));
  std::ranges::sort(brokers);
  std::vector<BrokerId> asked;
  for (const BrokerId broker : brokers) {
    if (runs_moldau(call.image, broker))
      asked.push_back(broker);
    else if (call.image.broker(broker))
      warnings.add(
          lacks_report(fmt::format("Broker {}", broker.value), "its " + wanted.subject).error().message);
  }
  const auto replies =
      client::request_broker_reports(call.cluster, asked, wanted.kind, call.cluster.short_timeout());
  for (size_t i = 0; i < asked.size(); ++i) {
    auto report = read_broker_report(asked[i], replies[i]);
    if (report)
      take(*std::move(report));
    else if (report.error().code == ErrorCode::kClusterAuthorizationFailed)
      return report_denied();
    else if (replies[i].has_responded)
      warnings.add(report.error().message);
    else
      warnings.add_unresponsive({asked[i]}, wanted.subject + " counters");
  }
  return {};
}

}  // namespace moldau::console
