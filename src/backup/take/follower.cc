#include "backup/take/follower.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/value.h"
#include "metadata/topic_names.h"
#include "mirror/copied_configs.h"
#include "operations/admin/configs.h"

namespace moldau::backup {
namespace {

protocol::MetadataRequest request_for_all_topics() {
  return {.topics = std::nullopt, .allow_auto_topic_creation = false};
}

void take_configs(const client::ResourceConfigs& described, FollowedTopic& topic) {
  static const std::vector<std::string_view> inherited_keys = mirror::source_config_keys();
  config::Properties in_force;
  topic.configs.clear();
  for (const client::ConfigEntry& entry : described.entries) {
    if (!entry.value) continue;
    in_force[entry.name] = *entry.value;
    if (entry.source == config::Source::kTopic ||
        (entry.source != config::Source::kDefault && std::ranges::count(inherited_keys, entry.name) > 0))
      topic.configs[entry.name] = *entry.value;
  }
  topic.has_configs = true;
  topic.retention_ms = config::parse_integer(in_force["retention.ms"]).value_or(-1);
  topic.delete_retention_ms =
      in_force["cleanup.policy"].contains("compact")
          ? std::clamp<int64_t>(config::parse_integer(in_force["delete.retention.ms"]).value_or(0), 0,
                                mirror::Synced::kNotCompacted - 1)
          : mirror::Synced::kNotCompacted;
}

bool has_news(const client::TopicInfo& told, const FollowedTopic* known) {
  if (!known || told.id != known->id || told.partitions.size() > known->partitions.size()) return true;
  return std::ranges::any_of(told.partitions, [&](const client::PartitionInfo& partition) {
    const auto index = static_cast<size_t>(partition.index);
    return index >= known->partitions.size() ||
           partition.leader_epoch > known->partitions[index].leader_epoch;
  });
}

void set_leader(const client::TopicInfo* info, FollowedPartition& partition) {
  const client::PartitionInfo* told =
      info && info->id == partition.topic->id ? info->partition(partition.index) : nullptr;
  const BrokerId leader = told ? told->leader : kNoBroker;
  const int32_t epoch = told ? told->leader_epoch : -1;
  if (leader != partition.leader || epoch != partition.leader_epoch) partition.chain.is_confirmed = false;
  partition.leader = leader;
  partition.leader_epoch = epoch;
}

}  // namespace

std::string FollowedPartition::text() const {
  return fmt::format("{}-{}", topic->name, index);
}

void Follower::resume(std::map<PartitionName, Chain> chains) {
  std::erase_if(topics_, [](const auto& entry) { return entry.second.role == Role::kData; });
  resumed_ = std::move(chains);
}

std::vector<FollowedPartition*> Follower::partitions(Role role) {
  std::vector<FollowedPartition*> all;
  for (auto& [name, topic] : topics_)
    if (topic.role == role)
      for (FollowedPartition& partition : topic.partitions) all.push_back(&partition);
  return all;
}

std::optional<Role> Follower::role_of(const client::TopicInfo& topic) const {
  if (topic.partitions.empty()) return std::nullopt;
  if (topic.name == kConsumerOffsetsTopic) return Role::kOffsets;
  if (topic.name == kTransactionStateTopic) return Role::kTransactions;
  return filter_.matches(topic.name) ? std::optional(Role::kData) : std::nullopt;
}

// A list of all topics hides those that this client may not describe.
Status Follower::check_coordinator_topics(const std::vector<client::TopicInfo>& listed) {
  std::vector<std::string> absent;
  for (const std::string_view name : {kConsumerOffsetsTopic, kTransactionStateTopic})
    if (std::ranges::find(listed, name, &client::TopicInfo::name) == listed.end()) absent.emplace_back(name);
  if (absent.empty()) return {};
  TRY_ASSIGN(const auto topics, client::named_topics(cluster_, absent));
  for (const client::TopicInfo& topic : topics)
    if (topic.error == ErrorCode::kTopicAuthorizationFailed) return std::unexpected(client::no_topic(topic));
  return {};
}

// Such a user gets no error for a list of all topics, but does for a name that it has no right to.
Status Follower::check_all_topics_are_visible() {
  const std::string unused = "moldau-backup-checks-its-rights";
  TRY_ASSIGN(const auto topics, client::named_topics(cluster_, {&unused, 1}));
  if (topics.front().error != ErrorCode::kTopicAuthorizationFailed) return {};
  return fail(
      ErrorCode::kTopicAuthorizationFailed,
      "this user may not describe all topics, so the backup would lack some. Allow it to read the topic "
      "'*', or choose topics with --topics");
}

Status Follower::refresh() {
  TRY_ASSIGN(const auto reply, cluster_.metadata(request_for_all_topics()));
  const std::string id(reply->cluster_id.value_or(""));
  if (!cluster_id_.empty() && id != cluster_id_)
    return fail(
        ErrorCode::kInconsistentClusterId,
        fmt::format(
            "the cluster's id has changed from {} to {}. Its backup needs another directory or prefix",
            cluster_id_, id));
  cluster_id_ = id;
  brokers_.clear();
  for (const auto& broker : reply->brokers) brokers_.emplace_back(broker.node_id);
  const std::vector<client::TopicInfo> listed = client::read_topics(reply.message);
  TRY(check_coordinator_topics(listed));
  Topics next;
  for (const client::TopicInfo& info : listed) {
    const auto role = role_of(info);
    if (!role) continue;
    if (auto known = topics_.extract(info.name); known && known.mapped().id == info.id)
      next.insert(std::move(known));
    update(info, *role, next.try_emplace(info.name, FollowedTopic{info.name, info.id}).first->second);
  }
  topics_ = std::move(next);
  resumed_.clear();
  return read_configs(false);
}

void Follower::update(const client::TopicInfo& info, Role role, FollowedTopic& topic) {
  topic.role = role;
  for (auto index = static_cast<int32_t>(topic.partitions.size()); index < std::ssize(info.partitions);
       ++index) {
    auto resumed = resumed_.extract({topic.name, index});
    const bool continues = resumed && resumed.mapped().topic_id == topic.id;
    topic.partitions.push_back({.topic = &topic,
                                .index = index,
                                .chain = continues ? resumed.mapped() : Chain{.topic_id = topic.id}});
  }
  size_t factor = INT16_MAX;  // the lowest, because a reassignment adds replicas
  for (const client::PartitionInfo& partition : info.partitions)
    factor = std::min(factor, partition.replicas.size());
  topic.replication_factor = static_cast<int16_t>(factor);
  for (FollowedPartition& partition : topic.partitions) set_leader(&info, partition);
}

void Follower::update_leaders() {
  const auto listed = client::all_topics(cluster_);
  if (!listed) return;
  for (auto& [name, topic] : topics_) {
    const auto info = std::ranges::lower_bound(*listed, name, {}, &client::TopicInfo::name);
    for (FollowedPartition& partition : topic.partitions)
      set_leader(info != listed->end() && info->name == name ? &*info : nullptr, partition);
  }
}

Status Follower::read_configs(bool again) {
  constexpr size_t kTopicsPerRequest = 500;
  std::vector<client::ConfigResource> wanted;
  for (const auto& [name, topic] : topics_)
    if (again || !topic.has_configs) wanted.push_back({client::ConfigKind::kTopic, name});
  for (std::span rest(wanted); !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), kTopicsPerRequest));
    rest = rest.subspan(some.size());
    TRY_ASSIGN(const auto described, client::describe_configs(cluster_, some));
    for (size_t i = 0; i < some.size(); ++i) {
      if (!described[i].error)
        take_configs(described[i], topics_.at(some[i].name));
      else if (described[i].error->code != ErrorCode::kUnknownTopicOrPartition)
        return std::unexpected(*described[i].error);
    }
  }
  std::erase_if(topics_, [](const auto& entry) { return !entry.second.has_configs; });  // deleted meanwhile
  return {};
}

// A leader that has been replaced may not know it, and report an old end.
bool Follower::is_outdated() {
  std::vector<client::Cluster::Ask<protocol::MetadataRequest>> asks;
  asks.reserve(brokers_.size());
  for (const BrokerId broker : brokers_) asks.push_back({broker, request_for_all_topics()});
  bool has_response = false;
  for (const auto& reply : cluster_.ask_each<protocol::MetadataRequest>(
           asks, {1, protocol::MetadataRequest::kVersions.last}, cluster_.short_timeout())) {
    if (!reply) continue;
    has_response = true;
    for (const client::TopicInfo& told : client::read_topics(reply->message))
      if (const auto known = topics_.find(told.name);
          role_of(told) && has_news(told, known == topics_.end() ? nullptr : &known->second))
        return true;
  }
  return !has_response;
}

}  // namespace moldau::backup
