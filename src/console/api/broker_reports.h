// Requests reports (protocol/reports.h) from brokers. Only Moldau's nodes are sent such a request.
#pragma once
#include <functional>

#include "console/api/call.h"
#include "console/api/warnings.h"
#include "metadata/cluster_image.h"
#include "protocol/reports.h"

namespace moldau::console {

std::unexpected<Error> lacks_report(std::string_view node, std::string_view subject);
std::unexpected<Error> report_denied();
Result<json::Object> parse_report(Bytes report);

// The unfenced brokers. The first is the one that has just responded, which is this node if possible.
Result<std::vector<BrokerId>> report_brokers(const Call& call);
// Each error but a denial on the cluster is BROKER_NOT_AVAILABLE.
Result<json::Object> request_broker_report(const Call& call, BrokerId broker, ReportKind kind, Duration limit,
                                           std::string_view group = {});

struct WantedReport {
  ReportKind kind;
  std::string subject;  // for the warnings
};
// In the order of the unfenced brokers' ids. A broker without the report gets a warning.
Status for_each_broker_report(const Call& call, const WantedReport& wanted, Warnings& warnings,
                              const std::function<void(json::Object)>& take);

}  // namespace moldau::console
