#include "operations/admin/controller_reports.h"

#include "protocol/messages/describe_quorum.h"
#include "protocol/reports.h"

namespace moldau::client {
namespace {

Result<json::Value> request_quorum_report(Cluster& cluster, const protocol::DescribeQuorumRequest& request) {
  for (Retry retry(cluster);;) {
    TRY_ASSIGN(const auto reply, cluster.ask(request));
    const auto code = static_cast<ErrorCode>(reply->error_code);
    if (code == ErrorCode::kNotController && retry.again(code)) continue;
    if (code != ErrorCode::kNone && code != ErrorCode::kInvalidRequest)
      return std::unexpected(
          answer_error("the controller's report", reply->error_code, reply->error_message));
    auto report = json::parse(as_text(reply->report));
    if (report && report->is_object()) return report;
    return fail(ErrorCode::kUnsupportedVersion,
                "the active controller sent no report: it runs Apache Kafka or an older Moldau");
  }
}

}  // namespace

protocol::DescribeQuorumRequest controller_status_request() {
  return {.report = std::to_underlying(ReportKind::kControllerStatus)};
}

protocol::DescribeQuorumRequest partition_history_request(std::string_view topic, int32_t partition) {
  return {.report = std::to_underlying(ReportKind::kPartitionHistory),
          .report_partition = {topic, partition}};
}

Result<json::Value> request_controller_status(Cluster& cluster) {
  return request_quorum_report(cluster, controller_status_request());
}

Result<json::Value> request_partition_history(Cluster& cluster, std::string_view topic, int32_t partition) {
  return request_quorum_report(cluster, partition_history_request(topic, partition));
}

}  // namespace moldau::client
