#include "operations/admin/topic_changes.h"

#include <fmt/format.h>

#include "metadata/topic_names.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"

namespace moldau::client {
namespace {

TopicOutcome topic_outcome(std::string_view name, const auto& result) {
  return {std::string(name), result.error_code, std::optional<std::string>(result.error_message)};
}

}  // namespace

TopicOutcomes create_topics(Cluster& cluster, std::span<const NewTopic> topics, bool validate_only) {
  protocol::CreateTopicsRequest request{.timeout_ms = cluster.timeout_ms(), .validate_only = validate_only};
  for (const NewTopic& topic : topics) {
    auto& entry = request.topics.emplace_back();
    entry.name = topic.name;
    entry.num_partitions = topic.replicas.empty() ? topic.partitions : -1;
    entry.replication_factor = static_cast<int16_t>(topic.replicas.empty() ? topic.replication_factor : -1);
    for (size_t i = 0; i < topic.replicas.size(); ++i)
      entry.assignments.push_back({static_cast<int32_t>(i), topic.replicas[i]});
    for (const auto& [key, value] : topic.configs) entry.configs.push_back({key, value});
  }
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  std::vector<TopicOutcome> outcomes;
  for (const auto& result : reply->topics) {
    TopicOutcome& outcome = outcomes.emplace_back(topic_outcome(result.name, result));
    outcome.id = result.topic_id;
    outcome.partitions = result.num_partitions;
    outcome.replication_factor = result.replication_factor;
  }
  return outcomes;
}

TopicOutcomes grow_topics(Cluster& cluster, std::span<const std::pair<std::string, int32_t>> topics,
                          bool validate_only) {
  protocol::CreatePartitionsRequest request{.timeout_ms = cluster.timeout_ms(),
                                            .validate_only = validate_only};
  for (const auto& [name, count] : topics) request.topics.push_back({name, count, std::nullopt});
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  std::vector<TopicOutcome> outcomes;
  for (const auto& result : reply->results) outcomes.push_back(topic_outcome(result.name, result));
  return outcomes;
}

TopicOutcomes delete_topics(Cluster& cluster, std::span<const std::pair<std::string, Uuid>> topics) {
  protocol::DeleteTopicsRequest request;
  request.timeout_ms = cluster.timeout_ms();
  protocol::VersionRange versions = protocol::DeleteTopicsRequest::kVersions;
  for (const auto& [name, id] : topics) {
    request.topics.push_back({id.is_zero() ? std::optional<std::string_view>(name) : std::nullopt, id});
    request.topic_names.emplace_back(name);
    if (!id.is_zero()) versions.first = 6;
  }
  TRY_ASSIGN(const auto reply, cluster.ask(request, versions));
  std::vector<TopicOutcome> outcomes;
  for (const auto& result : reply->responses)
    outcomes.push_back(topic_outcome(result.name.value_or("a topic"), result));
  return outcomes;
}

bool is_system_topic(std::string_view name) {
  return is_internal_topic(name) || name == kRemoteLogMetadataTopic || name == kSchemasTopic;
}

std::vector<std::string> losses_by_deletion(std::span<const std::string> names) {
  std::vector<std::string> losses;
  for (const std::string& name : names) {
    if (!is_system_topic(name)) continue;
    const std::string_view state = name == kConsumerOffsetsTopic
                                       ? "the committed offsets of all consumer groups"
                                   : name == kRemoteLogMetadataTopic ? "the list of all uploaded segments"
                                   : name == kSchemasTopic           ? "the registered schemas"
                                                                     : "the state of its coordinators";
    losses.push_back(fmt::format("{} is an internal topic; deleting it loses {}", name, state));
  }
  return losses;
}

}  // namespace moldau::client
