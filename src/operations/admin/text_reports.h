// The reports of nodes that are plain text (protocol/reports.h). UNSUPPORTED_VERSION: the node runs Apache Kafka or an older Moldau.
#pragma once
#include "client/cluster.h"
#include "protocol/reports.h"

namespace moldau::client {

struct BrokerReport {
  bool has_responded = false;
  ErrorCode error = ErrorCode::kNone;
  std::optional<std::string> error_message{};
  std::string content{};
};
// Any kind of report as it comes, from these brokers at once and in their order. `group`: for the history of a lag.
std::vector<BrokerReport> request_broker_reports(Cluster& cluster, std::span<const BrokerId> brokers,
                                                 ReportKind kind, Duration limit,
                                                 std::string_view group = {});

// From the brokers that `cluster` has learnt.
std::map<BrokerId, Result<std::string>> request_broker_texts(Cluster& cluster, ReportKind kind,
                                                             Duration limit);
Result<std::string> request_broker_text(Cluster& cluster, BrokerId broker, ReportKind kind, Duration limit);
// From the bootstrap server, which may be a controller.
Result<std::string> request_node_text(Cluster& cluster, ReportKind kind);

}  // namespace moldau::client
