// The active controller's reports (protocol/reports.h), through any broker. They need DESCRIBE on the cluster.
// UNSUPPORTED_VERSION: the controller runs Apache Kafka or an older Moldau.
#pragma once
#include <string_view>

#include "base/json/json.h"
#include "client/cluster.h"
#include "protocol/messages/describe_quorum.h"

namespace moldau::client {

protocol::DescribeQuorumRequest controller_status_request();
protocol::DescribeQuorumRequest partition_history_request(std::string_view topic,
                                                          int32_t partition);  // points into `topic`

Result<json::Value> request_controller_status(Cluster& cluster);
Result<json::Value> request_partition_history(Cluster& cluster, std::string_view topic, int32_t partition);

}  // namespace moldau::client
