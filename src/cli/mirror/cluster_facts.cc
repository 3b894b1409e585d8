#include "cli/mirror/cluster_facts.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "client/admin/configs.h"
#include "client/share_offsets.h"
#include "client/topics.h"
#include "config/resolution.h"
#include "metadata/topic_names.h"
#include "mirror/copied_configs.h"
#include "mirror/source_view.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/offset_fetch.h"

namespace moldau::cli {
namespace {

constexpr int64_t kUnstableOffset = -1;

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
                           ClusterFacts& facts) {
  if (topics.empty()) return {};
  TRY_ASSIGN(const auto described, describe_configs(cluster, topics, {mirror::source_config_keys()}));
  for (size_t i = 0; i < topics.size(); ++i) {
    const std::optional<Error>& error = described[i].error;
    if (error && error->code == ErrorCode::kTopicAuthorizationFailed) continue;
    if (error) return std::unexpected(*error);
    config::Properties values;
    for (const ConfigEntry& entry : described[i].entries)
      if (entry.value) values[entry.name] = *entry.value;
    if (values.erase(std::string(mirror::kSourcePauseKey)) > 0) facts.cleanup_paused.insert(topics[i].name);
    facts.configs[topics[i].name] = mirror::copied_configs(std::move(values));
  }
  return {};
}

Status read_group_offsets(Cluster& cluster, BrokerId broker, const std::string& name, ClusterFacts& facts) {
  TRY_ASSIGN(const auto reply,
             cluster.ask_broker(broker,
                                protocol::OffsetFetchRequest{
                                    .group_id = name, .topics = std::nullopt, .require_stable = true},
                                std::nullopt, {2, 7}));
  if (reply->error_code != 0) return std::unexpected(answer_error("group " + name, reply->error_code));
  for (const auto& topic : reply->topics) {
    for (const auto& p : topic.partitions) {
      const TopicPartitionName partition{std::string(topic.name), p.partition_index};
      if (!facts.ranges.contains(partition)) continue;
      if (p.error_code != 0 || p.committed_offset >= 0)
        facts.groups[name][partition] = p.error_code == 0 ? p.committed_offset : kUnstableOffset;
    }
  }
  return {};
}

// It asks the broker that lists a group, because FindCoordinator can create a topic.
Status read_groups_of(Cluster& cluster, BrokerId broker, const mirror::NameFilter& filter,
                      ClusterFacts& facts) {
  TRY_ASSIGN(const auto listed, cluster.ask_broker(broker, protocol::ListGroupsRequest()));
  if (listed->error_code != 0)
    return std::unexpected(
        answer_error(fmt::format("the groups of broker {}", broker.value), listed->error_code));
  for (const auto& group : listed->groups) {
    if (!filter.matches(group.group_id)) continue;
    const std::string name(group.group_id);
    if (group.group_state != "Empty" && !group.protocol_type.empty()) facts.occupied_groups[name] = broker;
    if (equal_ignoring_case(group.group_type, "share")) {
      facts.share_groups[name] = broker;
      continue;
    }
    TRY(read_group_offsets(cluster, broker, name, facts));
  }
  return {};
}

Status read_all_groups(Cluster& cluster, const mirror::NameFilter& filter, ClusterFacts& facts) {
  TRY_ASSIGN(const auto metadata, cluster.metadata({}));
  for (const auto& broker : metadata->brokers)
    TRY(read_groups_of(cluster, BrokerId(broker.node_id), filter, facts));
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

std::optional<MirrorDifference> compare_group_facts(const std::string& group, const MirrorStatus& status,
                                                    const ClusterFacts& source, const ClusterFacts& local) {
  const auto ours = local.groups.find(group);
  const bool is_local = status.local_groups.contains(group);
  for (const auto& [name, offset] : source.groups.at(group)) {
    if (offset == kUnstableOffset)
      return MirrorDifference{"group " + group, "a transaction is committing its offsets in the source",
                              true};
    const int64_t wanted = std::min(offset, source.ranges.at(name).end);
    std::string here = "missing";
    if (ours != local.groups.end() && ours->second.contains(name)) {
      const int64_t own = ours->second.at(name);
      const bool may_run_here = is_local || has_stopped(status.topics.at(name.topic));
      if (own == wanted || (may_run_here && (own > wanted || own == kUnstableOffset))) continue;
      here = std::to_string(own);
    }
    return MirrorDifference{
        "group " + group,
        fmt::format(
            "its offset in {}-{} is {} in the source, and {} here{}", name.topic, name.partition, offset,
            here,
            is_local
                ? ". It has members or commits here: stop them and delete those offsets, or exclude the group"
                : ""),
        true};
  }
  return std::nullopt;
}

}  // namespace

Result<ClusterFacts> read_cluster_facts(Cluster& cluster, const MirrorStatus& status) {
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
  TRY(read_copied_configs(cluster, mirrored, facts));
  TRY(read_all_groups(cluster, status.settings.groups(), facts));
  for (const auto which : {&OffsetRange::start, &OffsetRange::stable, &OffsetRange::end})
    TRY(read_range_ends(cluster, facts, which));
  return facts;
}

Result<ClusterFacts> read_group_facts(Cluster& cluster, const MirrorStatus& status) {
  ClusterFacts facts;
  status.for_each_partition([&](const auto& topic, const auto& partition) {
    facts.ranges[{std::string(topic.name), partition.partition_index}];
  });
  TRY(read_all_groups(cluster, status.settings.groups(), facts));
  return facts;
}

Result<std::string> find_consuming_group(Cluster& cluster, const MirrorStatus& status,
                                         const ClusterFacts& facts) {
  for (const auto& [name, coordinator] : facts.occupied_groups) {
    const auto describe = [&, at = coordinator](const auto& request) -> Result<GroupInfo> {
      TRY_ASSIGN(const auto reply, cluster.ask_broker(at, request));
      return reply->groups.empty() ? fail(ErrorCode::kGroupIdNotFound) : read_group(reply->groups.front());
    };
    TRY_ASSIGN(const GroupInfo group, describe_any_kind(name, describe));
    std::set<std::string> assigned;
    for (const GroupMember& member : group.members)
      for (const auto& [topic, partitions] : member.assignment) assigned.insert(topic);
    const bool may_be_rebalancing = assigned.empty() && !group.members.empty() && facts.groups.contains(name);
    if (may_be_rebalancing ||
        std::ranges::any_of(assigned, [&](const auto& topic) { return status.topics.contains(topic); }))
      return name;
  }
  return "";
}

std::string find_share_backlog(Cluster& cluster, const ClusterFacts& facts) {
  for (const auto& [group, coordinator] : facts.share_groups) {
    const auto reply = cluster.ask_broker(coordinator, client::share_offsets_request(group));
    const auto offsets = reply ? client::read_share_offsets(reply->message) : std::unexpected(reply.error());
    if (!offsets) return fmt::format("the lag of share group {} ({})", group, offsets.error().message);
    for (const auto& [name, lag] : offsets->share_lags) {
      const auto range = facts.ranges.find(name);
      if (range == facts.ranges.end() || range->second.start == range->second.end) continue;
      if (offsets->errors.contains(name))
        return fmt::format("the lag of share group {} ({})", group, offsets->errors.at(name).message);
      const auto start = offsets->committed.find(name);
      // Version 0 of the response has no lag.
      if (start != offsets->committed.end() && lag.value_or(range->second.end - start->second) > 0)
        return fmt::format("share group {} to finish {}-{} from offset {} in the source", group, name.topic,
                           name.partition, start->second);
    }
  }
  return {};
}

std::vector<std::string> groups_only_here(const ClusterFacts& source, const ClusterFacts& local) {
  std::vector<std::string> names;
  for (const auto& [group, offsets] : local.groups) {
    const auto theirs = source.groups.find(group);
    if (theirs == source.groups.end() || !std::ranges::all_of(offsets, [&](const auto& entry) {
          return theirs->second.contains(entry.first);
        }))
      names.push_back(group);
  }
  return names;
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

Status with_mirror_source(Session& session, const MirrorStatus& status, const std::string& path,
                          const std::function<Status(Cluster&)>& use) {
  const config::Properties none;
  const std::string usual = fmt::format(
      "{}/{}.properties",
      config::broker_value(*config::find_broker_key("moldau.mirror.sources.dir"), {none}).value_or(""),
      status.name);
  if (path.empty() && !session.read_file(usual))
    return invalid_request(fmt::format(
        "this command reads the source too: give --source FILE, because {} cannot be read here", usual));
  return session.with_other_cluster(path.empty() ? usual : path, [&](Cluster& source) -> Status {
    TRY_ASSIGN(const auto metadata, source.metadata({}));
    TRY_ASSIGN(const auto view, mirror::SourceView::of(metadata.message));
    TRY(view.check_cluster(status.settings.get(mirror::kSourceClusterId)));
    return use(source);
  });
}

}  // namespace moldau::cli
