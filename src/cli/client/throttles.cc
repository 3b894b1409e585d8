#include "cli/client/throttles.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/client/configs.h"
#include "protocol/messages/incremental_alter_configs.h"

namespace moldau::cli {
namespace {

using ThrottleRequest = protocol::IncrementalAlterConfigsRequest;

constexpr std::string_view kLeaderReplicas = "leader.replication.throttled.replicas",
                           kFollowerReplicas = "follower.replication.throttled.replicas",
                           kLeaderRate = "leader.replication.throttled.rate",
                           kFollowerRate = "follower.replication.throttled.rate";
constexpr size_t kMaxTopicsPerRequest = 1000;

// Sets the key, or deletes it if there is no value.
ThrottleRequest::AlterableConfig throttle_change(std::string_view key,
                                                 std::optional<std::string_view> value) {
  constexpr int8_t kSet = 0, kDelete = 1;
  return {key, value ? kSet : kDelete, value};
}

Status check_throttle_response(const protocol::IncrementalAlterConfigsResponse& response) {
  for (const auto& result : response.responses) {
    const auto error = static_cast<ErrorCode>(result.error_code);
    if (error != ErrorCode::kNone && error != ErrorCode::kUnknownTopicOrPartition)  // deleted meanwhile
      return std::unexpected(answer_error(fmt::format("the throttle of {}", result.resource_name),
                                          result.error_code, result.error_message));
  }
  return {};
}

Status alter_topic_throttles(Cluster& cluster,
                             std::span<const ThrottleRequest::AlterConfigsResource> topics) {
  while (!topics.empty()) {
    const auto batch = topics.first(std::min(topics.size(), kMaxTopicsPerRequest));
    topics = topics.subspan(batch.size());
    TRY_ASSIGN(const auto reply, cluster.ask(ThrottleRequest{.resources = {batch.begin(), batch.end()}}));
    TRY(check_throttle_response(reply.message));
  }
  return {};
}

// A broker validates its own configuration, so fenced brokers are skipped. `only`: null for all brokers.
Status alter_broker_rates(Cluster& cluster, const std::set<int32_t>* only,
                          std::optional<std::string_view> rate,
                          const std::vector<std::string_view>& keys = {kLeaderRate, kFollowerRate}) {
  TRY_ASSIGN(const auto active, cluster.metadata({}));
  for (const auto& broker : active->brokers) {
    if (only && !only->contains(broker.node_id)) continue;
    const std::string name = std::to_string(broker.node_id);
    Cluster::Ask<ThrottleRequest> ask{BrokerId(broker.node_id), {}};
    ask.request.resources.push_back({static_cast<int8_t>(ConfigKind::kBroker), name, {}});
    for (const std::string_view key : keys)
      ask.request.resources.back().configs.push_back(throttle_change(key, rate));
    const auto reply =
        std::move(cluster.ask_each(std::span<const Cluster::Ask<ThrottleRequest>>(&ask, 1)).front());
    if (!reply)
      return fail(reply.error().code,
                  fmt::format("the throttle of broker {}: {}", name, reply.error().message));
    TRY(check_throttle_response(reply->message));
  }
  return {};
}

}  // namespace

ThrottlePlan plan_throttles(const std::vector<TopicInfo>& topics, std::span<const Reassignment> running,
                            std::span<const ReassignmentWish> targets) {
  struct Copy {
    std::vector<int32_t> sources, destinations;
  };
  std::map<std::pair<std::string, int32_t>, Copy> copies;
  for (const Reassignment& r : running) {
    Copy& copy = copies[{r.topic, r.partition}] = {r.replicas, r.adding};
    for (const int32_t id : r.adding) std::erase(copy.sources, id);
  }
  for (const ReassignmentWish& target : targets) {
    const auto topic = std::ranges::lower_bound(topics, target.topic, {}, &TopicInfo::name);
    const bool exists = topic != topics.end() && topic->name == target.topic;
    const PartitionInfo* partition = exists ? topic->partition(target.partition) : nullptr;
    if (!partition || !target.replicas) continue;
    Copy& copy =
        copies.try_emplace({target.topic, target.partition}, Copy{partition->replicas, {}}).first->second;
    copy.destinations = *target.replicas;
    for (const int32_t id : copy.sources) std::erase(copy.destinations, id);
  }
  ThrottlePlan plan;
  const auto append = [&plan](std::string& list, int32_t partition, const std::vector<int32_t>& brokers) {
    for (const int32_t id : brokers) {
      if (id < 0) continue;  // a placeholder
      list += fmt::format("{}{}:{}", list.empty() ? "" : ",", partition, id);
      plan.brokers.insert(id);
    }
  };
  for (const auto& [name, copy] : copies) {
    if (copy.destinations.empty()) continue;
    append(plan.topics[name.first].leaders, name.second, copy.sources);
    append(plan.topics[name.first].followers, name.second, copy.destinations);
  }
  return plan;
}

Status set_throttles(Cluster& cluster, std::span<const ReassignmentWish> targets, int64_t rate) {
  TRY_ASSIGN(const auto topics, all_topics(cluster));
  TRY_ASSIGN(const auto running, running_reassignments(cluster));
  const ThrottlePlan plan = plan_throttles(topics, running, targets);
  TRY(alter_broker_rates(cluster, &plan.brokers, std::to_string(rate)));
  std::vector<ConfigResource> resources;
  resources.reserve(plan.topics.size());
  for (const auto& [name, replicas] : plan.topics) resources.push_back({ConfigKind::kTopic, name});
  TRY_ASSIGN(const auto configs, describe_configs(cluster, resources));
  std::vector<ThrottleRequest::AlterConfigsResource> changes;
  size_t next = 0;
  for (const auto& [name, replicas] : plan.topics) {
    const std::vector<ConfigEntry>& entries = configs[next++].entries;
    const auto covers_all = [&](std::string_view key) {
      return std::ranges::any_of(entries,
                                 [&](const ConfigEntry& e) { return e.name == key && e.value == "*"; });
    };
    ThrottleRequest::AlterConfigsResource change{static_cast<int8_t>(ConfigKind::kTopic), name, {}};
    if (!covers_all(kLeaderReplicas))
      change.configs.push_back(throttle_change(kLeaderReplicas, replicas.leaders));
    if (!covers_all(kFollowerReplicas))
      change.configs.push_back(throttle_change(kFollowerReplicas, replicas.followers));
    if (!change.configs.empty()) changes.push_back(std::move(change));
  }
  return alter_topic_throttles(cluster, changes);
}

Status set_log_dir_throttle(Cluster& cluster, const std::set<int32_t>* only, std::optional<int64_t> rate) {
  const std::string text = std::to_string(rate.value_or(0));
  return alter_broker_rates(cluster, only, rate ? std::optional<std::string_view>(text) : std::nullopt,
                            {"replica.alter.log.dirs.io.max.bytes.per.second"});
}

Result<bool> remove_throttles(Cluster& cluster) {
  TRY_ASSIGN(const auto running, running_reassignments(cluster));
  if (!running.empty()) return false;
  TRY_ASSIGN(const auto topics, all_topics(cluster));
  std::vector<ConfigResource> resources;
  resources.reserve(topics.size());
  for (const TopicInfo& topic : topics) resources.push_back({ConfigKind::kTopic, topic.name});
  TRY_ASSIGN(const auto configs, describe_configs(cluster, resources));
  std::vector<ThrottleRequest::AlterConfigsResource> changes;
  for (size_t i = 0; i < topics.size(); ++i) {
    ThrottleRequest::AlterConfigsResource change{static_cast<int8_t>(ConfigKind::kTopic), topics[i].name, {}};
    for (const ConfigEntry& entry : configs[i].entries)
      if ((entry.name == kLeaderReplicas || entry.name == kFollowerReplicas) &&
          entry.source == config::Source::kTopic && entry.value != "*")
        change.configs.push_back(throttle_change(entry.name, std::nullopt));
    if (!change.configs.empty()) changes.push_back(std::move(change));
  }
  TRY(alter_topic_throttles(cluster, changes));
  TRY(alter_broker_rates(cluster, nullptr, std::nullopt));
  return true;
}

}  // namespace moldau::cli
