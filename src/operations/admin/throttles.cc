#include "operations/admin/throttles.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "config/throttle_lists.h"
#include "config/value.h"
#include "operations/admin/assignments.h"
#include "operations/admin/configs.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/incremental_alter_configs.h"

namespace moldau::client {
namespace {

using ThrottleRequest = protocol::IncrementalAlterConfigsRequest;

constexpr std::string_view kLeaderReplicas = config::kLeaderThrottledReplicas,
                           kFollowerReplicas = config::kFollowerThrottledReplicas,
                           kLeaderRate = config::kLeaderThrottledRate,
                           kFollowerRate = config::kFollowerThrottledRate;
constexpr std::string_view kLogDirRate = "replica.alter.log.dirs.io.max.bytes.per.second";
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

// A topic that is deleted, or that the user may not describe, has no keys.
Result<std::map<std::string, ThrottleKeys>> read_throttled_replicas(Cluster& cluster,
                                                                    std::span<const ConfigResource> topics) {
  TRY_ASSIGN(const auto configs,
             describe_configs(cluster, topics, {.keys = std::vector{kLeaderReplicas, kFollowerReplicas}}));
  std::map<std::string, ThrottleKeys> all;
  for (size_t i = 0; i < topics.size(); ++i) {
    ThrottleKeys& keys = all[topics[i].name];
    for (const ConfigEntry& entry : configs[i].entries)
      if (entry.value && entry.source == config::Source::kTopic) keys.emplace(entry.name, *entry.value);
  }
  return all;
}

Result<ThrottleKeys> read_broker_rates(
    const protocol::DescribeConfigsResponse::DescribeConfigsResult& result) {
  if (result.error_code != 0)
    return std::unexpected(
        answer_error(fmt::format("the throttle of broker {}", result.resource_name), result.error_code));
  ThrottleKeys keys;
  for (const auto& entry : result.configs)
    if (entry.value && static_cast<config::Source>(entry.config_source) == config::Source::kDynamicBroker)
      keys.emplace(entry.name, *entry.value);
  return keys;
}

std::optional<std::string_view> throttle_value(const ThrottleKeys& keys, std::string_view key) {
  const auto at = keys.find(key);
  return at == keys.end() ? std::nullopt : std::optional<std::string_view>(at->second);
}

Status alter_broker_throttle(Cluster& cluster, int32_t broker,
                             std::vector<ThrottleRequest::AlterableConfig> changes) {
  const std::string name = std::to_string(broker);
  ThrottleRequest request;
  request.resources.push_back({static_cast<int8_t>(ConfigKind::kBroker), name, std::move(changes)});
  const auto reply = cluster.ask_broker(BrokerId(broker), request);
  if (!reply)
    return fail(reply.error().code,
                fmt::format("the throttle of broker {}: {}", name, reply.error().message));
  return check_throttle_response(reply->message);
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

// A broker validates its own configuration, so those that are down are skipped.
Status set_rates(Cluster& cluster, const std::set<int32_t>& brokers, std::string_view rate,
                 const std::vector<std::string_view>& keys = {kLeaderRate, kFollowerRate}) {
  TRY_ASSIGN(const auto active, cluster.metadata({}));
  for (const auto& broker : active->brokers) {
    if (!brokers.contains(broker.node_id)) continue;
    std::vector<ThrottleRequest::AlterableConfig> changes;
    changes.reserve(keys.size());
    for (const std::string_view key : keys) changes.push_back(throttle_change(key, rate));
    const Status altered = alter_broker_throttle(cluster, broker.node_id, std::move(changes));
    if (!altered && altered.error().code != ErrorCode::kBrokerNotAvailable) return altered;
  }
  return {};
}

// Any Moldau broker deletes the rates of one that is down. INVALID_REQUEST: there are none, or it is another kind of broker.
Status delete_rates(Cluster& cluster, const std::set<int32_t>& except,
                    const std::vector<std::string_view>& keys) {
  std::vector<ThrottleRequest::AlterableConfig> changes;
  changes.reserve(keys.size());
  for (const std::string_view key : keys) changes.push_back(throttle_change(key, std::nullopt));
  TRY_ASSIGN(const auto registered, registered_brokers(cluster));
  for (const auto& [id, is_fenced] : registered) {
    if (except.contains(id)) continue;
    if (!is_fenced) {
      const Status deleted = alter_broker_throttle(cluster, id, changes);
      if (deleted) continue;
      if (deleted.error().code != ErrorCode::kBrokerNotAvailable && !is_retriable(deleted.error().code))
        return deleted;
    }
    const std::string name = std::to_string(id);
    TRY_ASSIGN(const auto reply,
               cluster.ask(ThrottleRequest{
                   .resources = {{static_cast<int8_t>(ConfigKind::kBroker), name, changes}}}));
    const Status deleted = check_throttle_response(reply.message);
    if (!deleted && deleted.error().code != ErrorCode::kInvalidRequest) return deleted;
  }
  return {};
}

bool lists_all(std::optional<std::string_view> list, std::string_view wanted) {
  const auto entries = config::split_list(list.value_or(""));
  const std::set<std::string_view> listed(entries.begin(), entries.end());
  return list == "*" || std::ranges::all_of(config::split_list(wanted),
                                            [&](std::string_view entry) { return listed.contains(entry); });
}

// `own`, and the entries of `list` for the partitions that `own` lacks.
std::string with_other_partitions(const std::string& own, std::string_view list) {
  std::set<int32_t> partitions;
  config::filter_throttle_list(
      own, [&](int32_t partition, int32_t /*broker*/) { return partitions.insert(partition).second; });
  const auto others = config::filter_throttle_list(
      list, [&](int32_t partition, int32_t /*broker*/) { return !partitions.contains(partition); });
  return others ? own + "," + *others : own;
}

std::vector<ConfigResource> topics_of(const ThrottlePlan& plan) {
  std::vector<ConfigResource> resources;
  resources.reserve(plan.topics.size());
  for (const auto& [name, replicas] : plan.topics) resources.push_back({ConfigKind::kTopic, name});
  return resources;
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
    const PartitionInfo* partition = find_partition(topics, target.topic, target.partition);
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

Result<std::map<int32_t, ThrottleKeys>> read_throttle_rates(Cluster& cluster, const std::set<int32_t>* only,
                                                            std::set<BrokerId>& unresponsive) {
  using Request = protocol::DescribeConfigsRequest;
  TRY_ASSIGN(const auto active, cluster.metadata({}));
  std::map<BrokerId, std::string> names;
  for (const auto& broker : active->brokers)
    if ((!only || only->contains(broker.node_id)) && !unresponsive.contains(BrokerId(broker.node_id)))
      names.emplace(BrokerId(broker.node_id), std::to_string(broker.node_id));
  std::vector<Cluster::Ask<Request>> asks;
  asks.reserve(names.size());
  for (const auto& [id, name] : names)
    asks.push_back({id,
                    {.resources = {{static_cast<int8_t>(ConfigKind::kBroker), name,
                                    std::vector{kLeaderRate, kFollowerRate}}}}});
  const auto replies = cluster.ask_each(std::span<const Cluster::Ask<Request>>(asks), Request::kVersions,
                                        cluster.short_timeout());
  std::map<int32_t, ThrottleKeys> rates;
  for (size_t i = 0; i < replies.size(); ++i) {
    if (!replies[i] || replies[i]->message.results.empty()) {
      unresponsive.insert(asks[i].broker);
      continue;
    }
    TRY_ASSIGN(rates[asks[i].broker.value], read_broker_rates(replies[i]->message.results.front()));
  }
  return rates;
}

std::optional<int64_t> lowest_throttle_rate(const std::map<int32_t, ThrottleKeys>& brokers) {
  std::optional<int64_t> lowest;
  for (const auto& [id, keys] : brokers) {
    for (const auto& [key, text] : keys) {
      int64_t rate = 0;
      if (std::from_chars(text.data(), text.data() + text.size(), rate).ec == std::errc())
        lowest = std::min(rate, lowest.value_or(rate));
    }
  }
  return lowest;
}

std::vector<std::optional<bool>> find_throttled(Cluster& cluster, std::span<const Reassignment> running) {
  const std::vector<ConfigResource> topics = topics_of(plan_throttles({}, running, {}));
  const auto configs = describe_configs(cluster, topics, {.keys = std::vector{kFollowerReplicas}});
  std::map<std::string_view, std::set<std::string_view>> lists;
  for (size_t i = 0; configs && i < topics.size(); ++i) {
    for (const ConfigEntry& entry : (*configs)[i].entries) {
      const auto entries = config::split_list(entry.value ? std::string_view(*entry.value) : "");
      lists[topics[i].name].insert(entries.begin(), entries.end());
    }
  }
  std::vector<std::optional<bool>> throttled;
  for (const Reassignment& r : running) {
    const auto list = lists.find(r.topic);
    const auto is_listed = [&](int32_t id) {
      return list->second.contains("*") || list->second.contains(fmt::format("{}:{}", r.partition, id));
    };
    throttled.push_back(list == lists.end() ? std::nullopt
                                            : std::optional(std::ranges::all_of(r.adding, is_listed)));
  }
  return throttled;
}

Status set_throttles(Cluster& cluster, std::span<const ReassignmentWish> targets, int64_t rate,
                     FormerThrottles* former) {
  TRY_ASSIGN(const Assignments view, read_assignments(cluster));
  const ThrottlePlan plan = plan_throttles(view.topics, view.running, targets);
  if (former) {
    std::set<BrokerId> unresponsive;
    TRY_ASSIGN(auto rates, read_throttle_rates(cluster, &plan.brokers, unresponsive));
    if (!unresponsive.empty())
      return fail(ErrorCode::kBrokerNotAvailable,
                  fmt::format("broker {} did not respond", unresponsive.begin()->value));
    former->brokers = std::move(rates);
  }
  TRY_ASSIGN(auto lists, read_throttled_replicas(cluster, topics_of(plan)));
  if (former) former->topics = lists;
  std::vector<ThrottleRequest::AlterConfigsResource> changes;
  for (const auto& [name, replicas] : plan.topics) {
    ThrottleRequest::AlterConfigsResource change{static_cast<int8_t>(ConfigKind::kTopic), name, {}};
    for (const auto& [key, own] :
         {std::pair(kLeaderReplicas, &replicas.leaders), std::pair(kFollowerReplicas, &replicas.followers)}) {
      std::string& list = lists[name][std::string(key)];
      if (list == "*") continue;
      list = with_other_partitions(*own, list);
      change.configs.push_back(throttle_change(key, list));
    }
    if (!change.configs.empty()) changes.push_back(std::move(change));
  }
  // The lists first: the controller deletes the rates that no list uses when another move ends.
  TRY(alter_topic_throttles(cluster, changes));
  return set_rates(cluster, plan.brokers, std::to_string(rate));
}

Status restore_throttles(Cluster& cluster, const FormerThrottles& former) {
  const auto restore = [](const ThrottleKeys& keys, std::string_view leader, std::string_view follower) {
    return std::vector{throttle_change(leader, throttle_value(keys, leader)),
                       throttle_change(follower, throttle_value(keys, follower))};
  };
  Status all;
  for (const auto& [id, keys] : former.brokers) {
    Status one = alter_broker_throttle(cluster, id, restore(keys, kLeaderRate, kFollowerRate));
    if (all) all = std::move(one);
  }
  std::vector<ThrottleRequest::AlterConfigsResource> changes;
  changes.reserve(former.topics.size());
  for (const auto& [name, keys] : former.topics)
    changes.push_back(
        {static_cast<int8_t>(ConfigKind::kTopic), name, restore(keys, kLeaderReplicas, kFollowerReplicas)});
  const Status topics = alter_topic_throttles(cluster, changes);
  return all ? topics : all;
}

Status set_log_dir_throttle(Cluster& cluster, const std::set<int32_t>& brokers, int64_t rate) {
  return set_rates(cluster, brokers, std::to_string(rate), {kLogDirRate});
}

Status remove_log_dir_throttle(Cluster& cluster) {
  return delete_rates(cluster, {}, {kLogDirRate});
}

Status keep_throttles(Cluster& cluster, std::span<const Reassignment> own, int64_t rate) {
  const ThrottlePlan plan = plan_throttles({}, own, {});
  std::set<BrokerId> unresponsive;
  TRY_ASSIGN(const auto rates, read_throttle_rates(cluster, &plan.brokers, unresponsive));
  TRY_ASSIGN(auto lists, read_throttled_replicas(cluster, topics_of(plan)));
  const auto is_listed = [&](const auto& topic) {
    return lists_all(throttle_value(lists[topic.first], kFollowerReplicas), topic.second.followers);
  };
  if (std::ranges::none_of(rates, [](const auto& broker) { return broker.second.empty(); }) &&
      std::ranges::all_of(plan.topics, is_listed))
    return {};
  return set_throttles(cluster, {}, rate);
}

namespace {

Status restore_rates(Cluster& cluster, const std::map<int32_t, ThrottleKeys>& former,
                     const std::set<int32_t>& except) {
  FormerThrottles changed;
  for (const auto& [id, rates] : known_throttle_rates(cluster))
    if (!except.contains(id) && former.contains(id) && former.at(id) != rates)
      changed.brokers[id] = former.at(id);
  return restore_throttles(cluster, changed);
}

}  // namespace

Status end_throttles(Cluster& cluster, MovedPartitions own, const std::map<int32_t, ThrottleKeys>& former) {
  TRY_ASSIGN(const Assignments view, current_assignments(cluster));
  for (const Reassignment& r : view.running) own.erase({r.topic, r.partition});
  std::vector<ConfigResource> resources;
  resources.reserve(view.topics.size());
  for (const TopicInfo& topic : view.topics) resources.push_back({ConfigKind::kTopic, topic.name});
  TRY_ASSIGN(auto lists, read_throttled_replicas(cluster, resources));
  TRY_ASSIGN(const auto registered, registered_brokers(cluster));
  std::set<int32_t> unused, involved;
  for (const auto& entry : registered) unused.insert(entry.first);
  for (const auto& [name, brokers] : own) involved.insert(brokers.begin(), brokers.end());
  std::vector<ThrottleRequest::AlterConfigsResource> changes;
  for (auto& topic : lists) {
    ThrottleRequest::AlterConfigsResource change{static_cast<int8_t>(ConfigKind::kTopic), topic.first, {}};
    for (auto& [key, list] : topic.second) {
      const auto rest = config::filter_throttle_list(list, [&](int32_t partition, int32_t broker) {
        const bool is_own = own.contains({topic.first, partition});
        if (is_own) involved.insert(broker);
        return !is_own;
      });
      config::erase_throttled_brokers(rest.value_or(""), unused);
      if (rest == list) continue;
      list = rest.value_or("");
      change.configs.push_back(
          throttle_change(key, rest ? std::optional<std::string_view>(list) : std::nullopt));
    }
    if (!change.configs.empty()) changes.push_back(std::move(change));
  }
  TRY(alter_topic_throttles(cluster, changes));
  std::set<int32_t> kept;
  for (const auto& entry : registered)
    if (!unused.contains(entry.first) || !involved.contains(entry.first)) kept.insert(entry.first);
  TRY(delete_rates(cluster, kept, {kLeaderRate, kFollowerRate}));
  unused.merge(plan_throttles({}, view.running, {}).brokers);
  return restore_rates(cluster, former, unused);
}

std::map<int32_t, ThrottleKeys> known_throttle_rates(Cluster& cluster) {
  std::set<BrokerId> unresponsive;
  return read_throttle_rates(cluster, nullptr, unresponsive).value_or(std::map<int32_t, ThrottleKeys>());
}

Result<bool> remove_throttles(Cluster& cluster) {
  TRY_ASSIGN(const Assignments view,
             current_assignments(cluster));  // so the broker also knows the newest lists
  const ThrottlePlan used = plan_throttles(view.topics, view.running, {});
  std::vector<ConfigResource> resources;
  for (const TopicInfo& topic : view.topics)
    if (!used.topics.contains(topic.name)) resources.push_back({ConfigKind::kTopic, topic.name});
  TRY_ASSIGN(const auto lists, read_throttled_replicas(cluster, resources));
  std::vector<ThrottleRequest::AlterConfigsResource> changes;
  for (const auto& [name, keys] : lists) {
    ThrottleRequest::AlterConfigsResource change{static_cast<int8_t>(ConfigKind::kTopic), name, {}};
    for (const auto& [key, value] : keys)
      if (value != "*") change.configs.push_back(throttle_change(key, std::nullopt));
    if (!change.configs.empty()) changes.push_back(std::move(change));
  }
  TRY(alter_topic_throttles(cluster, changes));
  TRY(delete_rates(cluster, used.brokers, {kLeaderRate, kFollowerRate}));
  return view.running.empty();
}

}  // namespace moldau::client
