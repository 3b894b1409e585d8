#include "console/api/topic_lookup.h"

#include <fmt/format.h>

#include <map>

#include "console/api/input.h"
#include "metadata/topic_names.h"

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

}  // namespace moldau::console
