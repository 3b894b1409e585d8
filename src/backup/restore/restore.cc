#include "backup/restore/restore.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/groups.h"
#include "config/keys.h"
#include "config/value.h"
#include "metadata/deleted_topics.h"
#include "metadata/topic_names.h"
#include "mirror/copied_configs.h"
#include "operations/admin/configs.h"
#include "operations/admin/feature_levels.h"
#include "operations/admin/topic_changes.h"
#include "operations/mirror/mirror_status.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/offset_commit.h"

namespace moldau::backup {
namespace {

constexpr Duration kStopPatience = std::chrono::minutes(2);
constexpr size_t kPartitionsPerRequest = 5000;  // the controller refuses 10,000 records

// They are about the brokers or the state of the saved cluster.
bool is_left_behind(std::string_view key) {
  return key.ends_with(".throttled.replicas") || key.starts_with(kMirrorKey) || key == kRestoringKey ||
         key == mirror::kSourcePauseKey;
}

std::string some_names(std::span<const std::string> names) {
  constexpr size_t kMostNamed = 10;
  return fmt::format("{}{}", fmt::join(names.first(std::min(names.size(), kMostNamed)), ", "),
                     names.size() > kMostNamed ? fmt::format(" and {} more", names.size() - kMostNamed) : "");
}

}  // namespace

Result<std::map<WallMs, std::set<std::string>>> unfinished_restores(client::Cluster& cluster) {
  TRY_ASSIGN(const auto mirrors, client::all_mirrors(cluster));
  std::map<WallMs, std::set<std::string>> found;
  for (const auto& [name, status] : mirrors)
    if (const auto time = config::parse_integer(status.settings.get(mirror::kSourcePoint)))
      for (const auto& [topic, described] : status.topics) found[*time].insert(topic);
  return found;
}

Status restore_credential(client::Cluster& cluster, const decltype(Point::credentials)::value_type& saved) {
  protocol::AlterUserScramCredentialsRequest request;
  request.upsertions.push_back(
      {saved.user, saved.mechanism, saved.iterations, saved.salt, {}, saved.stored_key, saved.server_key});
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  for (const auto& result : reply->results)
    if (result.error_code != 0)
      return std::unexpected(
          client::answer_error(fmt::format("user {}", saved.user), result.error_code, result.error_message));
  return {};
}

Restore::Restore(Parts parts)
    : p_(std::move(parts)),
      mirror_(std::string(mirror::kRestorePrefix) + compact_time(p_.point.time_ms)),
      by_saved_number_(p_.point.topics.size()) {
  for (const RestoredTopic& topic : p_.topics)
    by_saved_number_.at(static_cast<size_t>(topic.saved - p_.point.topics.data())) = &topic;
}

// ---- checks

Result<int64_t> Restore::check() {
  TRY(find_own_topics());
  TRY(check_names_are_free());
  TRY(check_groups_are_empty());
  TRY(read_abilities());
  TRY(create_missing(true));
  return Loader::measure(p_.bucket, targets());
}

Status Restore::find_own_topics() {
  TRY_ASSIGN(const auto mirrors, client::all_mirrors(p_.cluster));
  const auto own = mirrors.find(mirror_);
  if (own == mirrors.end()) return {};
  for (const RestoredTopic& topic : p_.topics) {
    const auto found = own->second.topics.find(topic.name);
    if (found == own->second.topics.end() || found->second.source_topic_id != topic.saved->topic_id) continue;
    ids_[topic.name] = found->second.topic_id;
    if (found->second.state == mirror::state_name(mirror::State::kStopping) ||
        client::has_stopped(found->second))
      ending_.insert(topic.name);
  }
  return {};
}

Status Restore::check_names_are_free() {
  TRY_ASSIGN(const auto present, client::all_topics(p_.cluster));
  std::vector<std::string> taken;
  for (const RestoredTopic& topic : p_.topics)
    if (!ids_.contains(topic.name) &&
        std::ranges::binary_search(present, topic.name, {}, &client::TopicInfo::name))
      taken.push_back(topic.name);
  if (taken.empty()) return {};
  return fail(
      ErrorCode::kTopicAlreadyExists,
      fmt::format(
          "the cluster already has {}. Nothing was changed. Restore a topic beside the live one with --topic "
          "and --as, leave topics out with --exclude-topics, or delete them first",
          some_names(taken)));
}

const RestoredTopic* Restore::with_positions(int32_t saved_number) const {
  const RestoredTopic* topic = by_saved_number_.at(static_cast<size_t>(saved_number));
  return topic && topic->name == topic->saved->name && !ending_.contains(topic->name) ? topic : nullptr;
}

// Only its members may commit for a group that has some.
Status Restore::check_groups_are_empty() {
  std::vector<Error> failures;
  TRY_ASSIGN(const auto present, client::list_groups(p_.cluster, failures));
  std::vector<std::string> active;
  for (const auto& group : p_.point.groups) {
    const auto found = std::ranges::lower_bound(present, group.name, {}, &client::ListedGroup::name);
    if (found != present.end() && found->name == group.name && found->state != "Empty" &&
        found->state != "Dead" && std::ranges::any_of(group.positions, [&](const auto& position) {
          return with_positions(position.topic) != nullptr;
        }))
      active.emplace_back(group.name);
  }
  if (active.empty()) return {};
  return fail(ErrorCode::kNonEmptyGroup,
              fmt::format("these groups have members, so their positions cannot be restored: {}. Nothing was "
                          "changed. Stop their consumers",
                          some_names(active)));
}

Status Restore::read_abilities() {
  constexpr std::string_view kTieringKey = "remote.log.storage.system.enable";
  const auto missing =
      std::ranges::find_if(p_.topics, [&](const RestoredTopic& topic) { return !ids_.contains(topic.name); });
  if (missing == p_.topics.end()) return {};
  const client::NewTopic probe{missing->name, 1};
  TRY_ASSIGN(const auto outcomes, client::create_topics(p_.cluster, {&probe, 1}, true));
  for (const client::TopicOutcome& outcome : outcomes)
    default_factor_ = std::max(outcome.replication_factor, 1);
  TRY(p_.cluster.learn_brokers());
  const client::ConfigResource broker{client::ConfigKind::kBroker,
                                      std::to_string(p_.cluster.brokers().begin()->first.value)};
  TRY_ASSIGN(const auto described,
             client::describe_configs(p_.cluster, {&broker, 1}, {.keys = std::vector{kTieringKey}}));
  if (described.front().error) return std::unexpected(*described.front().error);
  for (const client::ConfigEntry& entry : described.front().entries)
    has_tiering_ = config::parse_boolean(entry.value.value_or("")) == true;
  return {};
}

// ---- topics

int16_t Restore::factor_of(const SavedTopic& saved) const {
  if (p_.replication_factor > 0) return static_cast<int16_t>(p_.replication_factor);
  const int64_t factor = std::min<int64_t>(saved.replication_factor, std::ssize(p_.cluster.brokers()));
  return static_cast<int16_t>(factor > default_factor_ ? factor : -1);
}

config::Properties Restore::configs_of(const RestoredTopic& topic) {
  config::Properties saved;
  for (const auto& [key, value] : topic.saved->configs) saved[std::string(key)] = value;
  const int64_t replicas =
      std::max<int64_t>(factor_of(*topic.saved), p_.replication_factor > 0 ? 1 : default_factor_);
  config::Properties configs;
  for (const auto& [key, value] : saved) {
    if (is_left_behind(key) || (key == kDeleteProtectionKey && topic.name != topic.saved->name)) continue;
    const config::Key* known = config::find(config::topic_keys(), key);
    std::string_view why;
    if (!known || !config::validate(*known, value))
      why = "Moldau has no such key or value";
    else if (!has_tiering_ && (key.starts_with("remote.") || key.starts_with("local.")))
      why = "this cluster has no tiered storage";
    else if ((key == "min.insync.replicas" || key == "quorum.required.acks") &&
             config::parse_integer(value) > replicas)
      why = "the topic has fewer replicas here";
    if (why.empty())
      configs[key] = value;
    else if (warned_.insert(key).second)
      p_.warn(fmt::format("left out {}={} of {}, and of other such topics: {}", key, value, topic.saved->name,
                          why));
  }
  // The oldest records may have expired since the point.
  configs["retention.ms"] = configs["retention.bytes"] = "-1";
  return configs;
}

Status Restore::create_mirror() {
  const config::Properties settings{{std::string(mirror::kSourceClusterId), std::string(p_.point.cluster_id)},
                                    {std::string(mirror::kSourcePoint), std::to_string(p_.point.time_ms)}};
  Status created = client::alter_mirror(p_.cluster, {mirror_, {}}, "create", settings);
  if (!created && created.error().code == ErrorCode::kPolicyViolation) {
    const client::FeatureUpdate update{std::string(kMirrorFeature), 1};
    TRY(client::update_features(p_.cluster, {&update, 1}, false));
    created = client::alter_mirror(p_.cluster, {mirror_, {}}, "create", settings);
  }
  // It has other entries once some of its topics have stopped.
  return !created && created.error().code == ErrorCode::kDuplicateResource ? Status() : created;
}

Status Restore::create(std::span<const RestoredTopic* const> topics, bool validate_only) {
  protocol::CreateTopicsRequest request{.timeout_ms = p_.cluster.timeout_ms(),
                                        .validate_only = validate_only};
  Arena arena;
  for (const RestoredTopic* topic : topics) {
    auto& entry = request.topics.emplace_back();
    entry.name = topic->name;
    entry.num_partitions =
        static_cast<int32_t>(std::min(topic->saved->partitions.size(), kPartitionsPerRequest));
    entry.replication_factor = factor_of(*topic->saved);
    for (const auto& [key, value] : configs_of(*topic))
      entry.configs.push_back({arena.keep(key), arena.keep(value)});
    if (!validate_only) entry.copy = {mirror_, topic->saved->topic_id, topic->saved->leader_epoch};
  }
  TRY_ASSIGN(const auto reply, p_.cluster.ask(request, {7, 7}));
  for (const auto& result : reply->topics) {
    if (result.error_code != 0)
      return std::unexpected(client::answer_error(result.name, result.error_code, result.error_message));
    if (!validate_only) ids_[std::string(result.name)] = result.topic_id;
  }
  return {};
}

Status Restore::create_missing(bool validate_only) {
  constexpr size_t kRecordsPerRequest = 1000, kOtherRecordsOfTopic = 5;
  std::vector<const RestoredTopic*> some;
  size_t records = 0;
  for (const RestoredTopic& topic : p_.topics) {
    if (ids_.contains(topic.name)) continue;
    const size_t more = topic.saved->partitions.size() + topic.saved->configs.size() + kOtherRecordsOfTopic;
    if (!some.empty() && records + more > kRecordsPerRequest) {
      TRY(create(std::exchange(some, {}), validate_only));
      records = 0;
    }
    some.push_back(&topic);
    records += more;
  }
  return some.empty() ? Status() : create(some, validate_only);
}

Status Restore::grow(const RestoredTopic& topic) {
  const size_t wanted = topic.saved->partitions.size();
  for (size_t count = kPartitionsPerRequest; count < wanted;) {
    count = std::min(count + kPartitionsPerRequest, wanted);
    const std::pair step(topic.name, static_cast<int32_t>(count));
    TRY_ASSIGN(const auto outcomes, client::grow_topics(p_.cluster, {&step, 1}, false));
    for (const client::TopicOutcome& outcome : outcomes)
      if (outcome.error_code != 0 &&
          !outcome.is(ErrorCode::kInvalidPartitions))  // an earlier run has done it
        return std::unexpected(client::answer_error(topic.name, outcome.error_code, outcome.error_message));
  }
  return {};
}

Status Restore::create_topics() {
  size_t largest = 0;
  for (const RestoredTopic& topic : p_.topics) largest = std::max(largest, topic.saved->partitions.size());
  client::expect_new_partitions(p_.cluster, static_cast<int64_t>(largest));
  if (ids_.size() < p_.topics.size()) TRY(create_mirror());
  TRY(create_missing(false));
  for (const RestoredTopic& topic : p_.topics)
    if (!ending_.contains(topic.name)) TRY(grow(topic));
  return {};
}

// ---- records and positions

std::vector<Loader::Target> Restore::targets() const {
  std::vector<Loader::Target> all;
  for (const RestoredTopic& topic : p_.topics) {
    if (ending_.contains(topic.name)) continue;
    const auto id = ids_.find(topic.name);
    int32_t index = 0;
    for (const auto& partition : topic.saved->partitions)
      all.push_back({topic.name, id == ids_.end() ? Uuid() : id->second, index++, chain_of(partition.chain),
                     Offset(partition.start), Offset(partition.end)});
  }
  return all;
}

Status Restore::load() {
  return Loader(p_.cluster, p_.bucket, mirror_, targets(), p_.on_progress).run();
}

int64_t Restore::groups() const {
  return std::ranges::count_if(p_.point.groups, [&](const auto& group) {
    return std::ranges::any_of(
        group.positions, [&](const auto& position) { return with_positions(position.topic) != nullptr; });
  });
}

Status Restore::commit_positions() {
  for (const auto& group : p_.point.groups) {
    protocol::OffsetCommitRequest request{.group_id = group.name};
    for (const auto& position : group.positions) {
      const RestoredTopic* topic = with_positions(position.topic);
      if (!topic) continue;
      if (request.topics.empty() || request.topics.back().name != topic->name)
        request.topics.push_back({.name = topic->name});
      request.topics.back().partitions.push_back({.partition_index = position.partition_index,
                                                  .committed_offset = position.offset,
                                                  .committed_metadata = position.metadata});
    }
    if (request.topics.empty()) continue;
    TRY_ASSIGN(const auto reply,
               client::ask_coordinator(p_.cluster, std::string(group.name), request,
                                       client::first_commit_error, client::kOffsetCommitVersions));
    if (const ErrorCode error = client::first_commit_error(reply.message); error != ErrorCode::kNone)
      return std::unexpected(client::answer_error(
          fmt::format("the positions of group {}", group.name), static_cast<int16_t>(error),
          error == ErrorCode::kUnknownMemberId ? "stop its consumers" : ""));
  }
  return {};
}

Status Restore::finish() {
  client::MirrorScope scope{mirror_, {}};
  for (const RestoredTopic& topic : p_.topics) scope.topics.push_back(topic.name);
  TRY(client::alter_mirror(p_.cluster, scope, "stop"));
  const auto awaited = [](const client::MirrorStatus& now) -> Result<std::string> {
    for (const auto& [name, topic] : now.topics)
      if (!client::has_stopped(topic)) return name + " to become writable";
    return now.is_unanimous ? "" : "all brokers to make the topics writable";
  };
  TRY_ASSIGN(const client::MirrorStatus status,
             client::await_mirror(p_.cluster, scope, kStopPatience, awaited));
  // After `moldau mirror stop`, or an unclean election.
  for (const RestoredTopic& topic : p_.topics) {
    const auto described = status.topics.find(topic.name);
    if (described == status.topics.end())
      return fail(ErrorCode::kUnknownTopicOrPartition, topic.name + " was deleted meanwhile");
    for (const auto& partition : described->second.partitions)
      if (const auto index = static_cast<size_t>(partition.partition_index);
          index < topic.saved->partitions.size() &&
          partition.stop_offset != topic.saved->partitions[index].end)
        return fail(
            ErrorCode::kCorruptMessage,
            fmt::format("{}-{} ends at offset {}, and not at {}. Delete the topic, and restore it again",
                        topic.name, index, partition.stop_offset, topic.saved->partitions[index].end));
  }
  // Another restore of this point may still use the mirror.
  const Status deleted = client::alter_mirror(p_.cluster, {mirror_, {}}, "delete");
  return !deleted && deleted.error().code == ErrorCode::kPolicyViolation ? Status() : deleted;
}

}  // namespace moldau::backup
