#include "sim/cluster/cluster_operator.h"

#include <algorithm>

#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "sim/clients/blocking_call.h"
#include "sim/clients/cluster_client.h"

namespace moldau::sim {

template <class Request>
std::optional<Reply<typename Request::Response>> ClusterOperator::call(const Request& request,
                                                                       int16_t version) {
  const auto broker = std::ranges::find_if(cluster_.nodes(), [](const ClusterWorld::Node& node) {
    return node.is_broker && !node.ill && node.running() && node.process().is_running();
  });
  if (!to_ && broker == cluster_.nodes().end()) return std::nullopt;
  return blocking_call(cluster_.client(), to_ ? *to_ : io::Endpoint{broker->machine->name(), 9092}, request,
                       version, [this](const auto& done) { return cluster_.until(done, kClientPatience); });
}

ErrorCode ClusterOperator::set_config(std::string_view key, std::string_view value) {
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = 2;  // a topic
  resource.resource_name = topic_;
  resource.configs.push_back({.name = key, .value = value});
  const auto reply = call(request, 1);
  return reply ? static_cast<ErrorCode>(reply->message.responses.at(0).error_code)
               : ErrorCode::kNetworkException;
}

ErrorCode ClusterOperator::reassign(std::optional<std::vector<int32_t>> replicas) {
  protocol::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = kRequestTimeoutMs;
  auto& topic = request.topics.emplace_back();
  topic.name = topic_;
  topic.partitions.emplace_back().replicas = std::move(replicas);
  const auto reply = call(request, 1);
  if (!reply) return ErrorCode::kNetworkException;
  if (reply->message.error_code != 0) return static_cast<ErrorCode>(reply->message.error_code);
  return static_cast<ErrorCode>(reply->message.responses.at(0).partitions.at(0).error_code);
}

ErrorCode ClusterOperator::elect_preferred() {
  protocol::ElectLeadersRequest request;
  request.timeout_ms = kRequestTimeoutMs;
  auto& topic = request.topic_partitions.emplace().emplace_back();
  topic.topic = topic_;
  topic.partitions = {0};
  const auto reply = call(request, 2);
  if (!reply) return ErrorCode::kNetworkException;
  if (reply->message.error_code != 0) return static_cast<ErrorCode>(reply->message.error_code);
  return static_cast<ErrorCode>(
      reply->message.replica_election_results.at(0).partition_result.at(0).error_code);
}

}  // namespace moldau::sim
