#include "operations/mirror/cluster_facts.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "client/topics.h"
#include "config/resolution.h"
#include "metadata/topic_names.h"
#include "mirror/copied_configs.h"
#include "mirror/source_view.h"
#include "operations/admin/configs.h"
#include "operations/mirror/group_facts.h"
#include "protocol/messages/list_offsets.h"

namespace moldau::client {
namespace {

Status read_range_ends(Cluster& cluster, ClusterFacts& facts, int64_t OffsetRange::*which) {
  std::vector<OffsetQuery> queries;
  queries.reserve(facts.ranges.size());
  for (const auto& [name, range] : facts.ranges)
    queries.push_back({name.topic, name.partition, which == &OffsetRange::start ? kEarliest : kLatest});
  if (queries.empty()) return {};
  TRY_ASSIGN(const auto found, find_offsets(cluster, queries, which == &OffsetRange::stable));
  auto next = found.begin();
  for (auto& [name, range] : facts.ranges) {
    if (!next->known())
      return std::unexpected(
          answer_error(fmt::format("{}-{}", name.topic, name.partition), static_cast<int16_t>(next->error)));
    range.*which = next++->offset;
  }
  return {};
}

Status read_copied_configs(Cluster& cluster, const std::vector<client::ConfigResource>& topics,
                           const config::Properties& given, ClusterFacts& facts) {
  auto reply = describe_configs(cluster, topics, {mirror::source_config_keys()});
  if (!reply && reply.error().code == ErrorCode::kUnsupportedVersion) return {};
  TRY_ASSIGN(const auto described, std::move(reply));
  for (size_t i = 0; i < topics.size(); ++i) {
    const std::optional<Error>& error = described[i].error;
    if (error && error->code == ErrorCode::kTopicAuthorizationFailed) continue;
    if (error) return std::unexpected(*error);
    config::Properties values;
    for (const ConfigEntry& entry : described[i].entries)
      if (entry.value) values[entry.name] = *entry.value;
    if (values.erase(std::string(mirror::kSourcePauseKey)) > 0) facts.cleanup_paused.insert(topics[i].name);
    facts.configs[topics[i].name] = mirror::copied_configs(std::move(values), given);
  }
  return {};
}

std::optional<MirrorDifference> compare_topic_facts(const std::string& name,
                                                    const mirror::DescribedTopic& topic,
                                                    const ClusterFacts& source, const ClusterFacts& local) {
  const std::string subject = "topic " + name;
  const auto id = source.topic_ids.find(name);
  const auto count = static_cast<int32_t>(topic.partitions.size());
  if (id == source.topic_ids.end()) return MirrorDifference{subject, "the source lacks it"};
  if (mirror::is_other_topic(id->second, topic.source_topic_id))
    return MirrorDifference{subject, "the source has re-created it"};
  if (has_stopped(topic)) return std::nullopt;  // it goes its own way
  if (!source.ranges.contains({name, count - 1}))
    return MirrorDifference{subject, "the source has fewer partitions"};
  if (source.ranges.contains({name, count}) || !local.ranges.contains({name, count - 1}))
    return MirrorDifference{subject, "the source has more partitions", true};
  if (source.cleanup_paused.contains(name))
    return MirrorDifference{
        subject,
        "the source has log.cleanup.paused=true. Check the topic's configuration there, then end the pause",
        true};
  if (!source.configs.contains(name) || !local.configs.contains(name)) return std::nullopt;
  config::Properties ours = local.configs.at(name);
  for (const auto& [key, value] : source.configs.at(name))
    if (ours[key] != value)
      return MirrorDifference{
          subject, fmt::format("{} is {} in the source, and {} here", key, value, ours[key]), true};
  return std::nullopt;
}

}  // namespace

Result<ClusterFacts> read_cluster_facts(Cluster& cluster, const MirrorStatus& status,
                                        std::set<std::string> expected_groups) {
  ClusterFacts facts;
  TRY_ASSIGN(const auto topics, all_topics(cluster));
  std::vector<client::ConfigResource> mirrored;
  for (const TopicInfo& topic : topics) {
    facts.topic_ids[topic.name] = topic.id;
    if (topic.name == kConsumerOffsetsTopic &&
        !std::ranges::all_of(topic.partitions, &PartitionInfo::has_leader))
      return fail(ErrorCode::kCoordinatorNotAvailable, "some groups have no coordinator");
    if (!status.topics.contains(topic.name)) continue;
    mirrored.push_back({ConfigKind::kTopic, topic.name});
    for (const PartitionInfo& partition : topic.partitions) {
      facts.ranges[{topic.name, partition.index}];
      facts.leaders[{topic.name, partition.index}] = partition.leader;
    }
  }
  TRY(read_copied_configs(cluster, mirrored, status.settings.topic_configs(), facts));
  TRY(read_all_groups(cluster, status.settings.groups(), std::move(expected_groups), facts));
  for (const auto which : {&OffsetRange::start, &OffsetRange::stable, &OffsetRange::end})
    TRY(read_range_ends(cluster, facts, which));
  return facts;
}

Result<ClusterFacts> read_source_facts(Cluster& source, Cluster& local, const MirrorStatus& status) {
  TRY_ASSIGN(const ClusterFacts ours, read_group_facts(local, status));
  const auto copied = std::views::keys(ours.groups);
  return read_cluster_facts(source, status, {copied.begin(), copied.end()});
}

Result<std::vector<std::string>> set_kept_aside(Cluster& source, MirrorStatus& status) {
  std::vector<std::string> kept;
  if (std::ranges::none_of(std::views::values(status.topics), has_stopped)) return kept;
  TRY_ASSIGN(const auto theirs, all_topics(source));
  const mirror::NameFilter selected = status.settings.selected_topics();
  for (const auto& [name, topic] : status.topics) {
    const auto found = std::ranges::lower_bound(theirs, name, {}, &TopicInfo::name);
    const bool is_gone = found == theirs.end() || found->name != name ||
                         mirror::is_other_topic(found->id, topic.source_topic_id);
    const bool has_failed =
        std::ranges::any_of(topic.partitions, [](const auto& p) { return !p.failure.empty(); });
    if (has_stopped(topic) && (is_gone || has_failed || !selected.matches(name))) kept.push_back(name);
  }
  for (const std::string& name : kept) {
    status.topics.erase(name);
    status.stopped_topics.insert(name);
  }
  return kept;
}

std::vector<MirrorDifference> compare_facts(const MirrorStatus& status, bool whole,
                                            const ClusterFacts& source, const ClusterFacts& local) {
  std::vector<MirrorDifference> differences;
  const mirror::NameFilter filter = status.settings.topics();
  for (const auto& [name, id] : source.topic_ids)
    if (whole && filter.matches(name) && !status.topics.contains(name) &&
        !status.stopped_topics.contains(name))
      differences.push_back({"topic " + name,
                             "it matches the filter, but is not mirrored; `moldau mirror describe` shows why",
                             true});
  for (const auto& [name, topic] : status.topics)
    if (auto difference = compare_topic_facts(name, topic, source, local))
      differences.push_back(*std::move(difference));
  for (const auto& [group, offsets] : source.groups)
    if (auto difference = compare_group_facts(group, status, source, local))
      differences.push_back(*std::move(difference));
  return differences;
}

Status check_no_hidden_records(Cluster& source, const ClusterFacts& facts) {
  constexpr int32_t kSeesLogEnd = -2;  // Kafka's debugging replica
  TRY_ASSIGN(const auto topics, all_topics(source));
  std::vector<Cluster::Ask<protocol::ListOffsetsRequest>> asks;
  for (const auto& [name, range] : facts.ranges) {
    const PartitionInfo* partition = find_partition(topics, name.topic, name.partition);
    if (!partition || !partition->under_replicated()) continue;
    asks.push_back({facts.leaders.at(name), {.replica_id = kSeesLogEnd}});
    asks.back().request.topics.push_back({name.topic, {{name.partition, kNoLeaderEpoch.value, kLatest}}});
  }
  auto replies = source.ask_each<protocol::ListOffsetsRequest>(asks);
  for (size_t i = 0; i < asks.size(); ++i) {
    TRY_ASSIGN(const auto reply, std::move(replies[i]));
    const auto& asked = asks[i].request.topics.front();
    const TopicPartitionName name{std::string(asked.name), asked.partitions.front().partition_index};
    const int64_t end = facts.ranges.at(name).end;
    for (const auto& topic : reply->topics)
      for (const auto& found : topic.partitions)
        if (found.error_code != 0 || found.offset > end)
          return fail(ErrorCode::kNotEnoughReplicas,
                      fmt::format("{}-{} may have records from offset {} that wait for its replicas",
                                  name.topic, name.partition, end));
  }
  return {};
}

}  // namespace moldau::client
