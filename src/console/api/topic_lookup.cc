#include "console/api/topic_lookup.h"

#include <fmt/format.h>

#include <map>
#include <unordered_map>

#include "console/api/input.h"
#include "metadata/topic_names.h"
#include "protocol/messages/list_offsets.h"

namespace moldau::console {

Error topic_error(std::string_view action, std::string_view topic, ErrorCode code,
                  std::optional<std::string_view> message) {
  if (code == ErrorCode::kUnknownTopicOrPartition)
    return {code, fmt::format("Topic {} does not exist.", topic)};
  if (code == ErrorCode::kTopicAuthorizationFailed || code == ErrorCode::kClusterAuthorizationFailed)
    return {code, fmt::format("You may not {} topic {}.", action, topic)};
  if (message && !message->empty()) return {code, std::string(*message)};
  return {code, fmt::format("Could not {} topic {}: {}.", action, topic, error_name(code))};
}

Result<std::vector<ConfigValue>> config_values(const json::Value& configs) {
  if (!configs.is_object()) return invalid_request("configs must be an object.");
  std::vector<ConfigValue> values;
  for (const auto& member : configs.get_object()) {
    TRY(protocol_text(json::Value(member.key()), "A key of configs"));
    if (!member.value().is_null()) TRY(protocol_text(member.value(), "A value of configs"));
    values.push_back({member.key(), json::as_string(&member.value())});
  }
  return values;
}

Result<std::string> topic_parameter(const Call& call) {
  TRY_ASSIGN(std::string name, text_parameter(call, "topic"));
  TRY(validate_topic_name(name));
  return name;
}

Result<client::TopicInfo> topic_of_call(const Call& call) {
  TRY_ASSIGN(const std::string name, topic_parameter(call));
  TRY_ASSIGN(auto found, client::named_topics(call.cluster, std::span(&name, 1)));
  const ErrorCode error = found.empty() ? ErrorCode::kUnknownServerError : found.front().error;
  if (error != ErrorCode::kNone) return std::unexpected(topic_error("describe", name, error));
  return std::move(found.front());
}

Status check_partition_exists(const client::TopicInfo& topic, int64_t partition) {
  if (topic.partition(static_cast<int32_t>(partition))) return {};
  return fail(ErrorCode::kUnknownTopicOrPartition,
              fmt::format("Topic {} has no partition {}.", topic.name, partition));
}

Result<client::Reply<protocol::DescribeClusterResponse>> describe_registrations(client::Cluster& cluster) {
  return client::describe_cluster(cluster, "Could not list the brokers");
}

json::Object broker_to_json(const protocol::DescribeClusterResponse::DescribeClusterBroker& broker) {
  return {{"id", broker.broker_id},
          {"host", broker.host},
          {"port", broker.port},
          {"rack", json::or_null(broker.rack)},
          {"fenced", broker.is_fenced}};
}

Result<json::Object> broker_of_call(const Call& call) {
  TRY_ASSIGN(const int64_t id, integer_parameter(call, "broker", {}));
  TRY_ASSIGN(const auto registered, describe_registrations(call.cluster));
  for (const auto& broker : registered->brokers)
    if (broker.broker_id == id) return broker_to_json(broker);
  return fail(ErrorCode::kResourceNotFound, fmt::format("Broker {} is not registered.", id));
}

Result<BrokerId> unfenced_broker_of_call(const Call& call) {
  TRY_ASSIGN(const int64_t number, integer_parameter(call, "broker", {}));
  const BrokerId id(static_cast<int32_t>(number));
  TRY(call.cluster.learn_brokers());
  if (call.cluster.brokers().contains(id)) return id;
  TRY(broker_of_call(call));
  return fail(ErrorCode::kBrokerNotAvailable, fmt::format("Broker {} is fenced.", number));
}

BrokerId responsive_broker(client::Cluster& cluster) {
  if (const auto address = cluster.reachable())
    for (const auto& [id, broker] : cluster.brokers())
      if (broker.address == *address) return id;
  return cluster.controller();  // in Metadata, a random broker
}

std::vector<client::FoundOffset> leader_offsets(client::Cluster& cluster, const LeaderQuery& query,
                                                std::span<const client::PartitionInfo* const> partitions,
                                                std::set<BrokerId>& unresponsive) {
  using OffsetsRequest = client::Cluster::Ask<protocol::ListOffsetsRequest>;
  std::vector<client::FoundOffset> found(partitions.size(), {.error = ErrorCode::kBrokerNotAvailable});
  std::map<BrokerId, std::vector<protocol::ListOffsetsRequest::ListOffsetsPartition>> by_leader;
  std::unordered_map<int32_t, size_t> places;
  for (size_t i = 0; i < partitions.size(); ++i) {
    const client::PartitionInfo& partition = *partitions[i];
    if (!partition.has_leader()) {
      found[i].error = ErrorCode::kLeaderNotAvailable;
    } else if (!unresponsive.contains(partition.leader)) {
      by_leader[partition.leader].push_back({partition.index, -1, query.timestamp});
      places.emplace(partition.index, i);
    }
  }
  if (by_leader.empty()) return found;
  std::vector<OffsetsRequest> requests;
  for (auto& [leader, led] : by_leader) {
    OffsetsRequest& next = requests.emplace_back();
    next.broker = leader;
    next.request.replica_id = -1;
    next.request.isolation_level = query.read_committed ? 1 : 0;
    next.request.timeout_ms = static_cast<int32_t>(to_ms(query.wait));
    next.request.topics.push_back({query.topic, std::move(led)});
  }
  const auto replies = cluster.ask_each(std::span<const OffsetsRequest>(requests),
                                        protocol::ListOffsetsRequest::kVersions, query.wait);
  for (size_t i = 0; i < replies.size(); ++i) {
    if (!replies[i]) {
      unresponsive.insert(requests[i].broker);
      continue;
    }
    for (const auto& topic : replies[i]->message.topics)
      for (const auto& partition : topic.partitions)
        if (const auto place = places.find(partition.partition_index); place != places.end())
          found[place->second] = {static_cast<ErrorCode>(partition.error_code), partition.offset,
                                  partition.timestamp, partition.leader_epoch};
  }
  return found;
}

}  // namespace moldau::console
