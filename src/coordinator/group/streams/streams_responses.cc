#include "coordinator/group/streams/streams_responses.h"

#include <algorithm>

#include "coordinator/group/streams/sticky_assignor.h"

namespace moldau::streams {
namespace {

constexpr size_t kMaxRecordsPerCreation = 10'000;  // the controller's limit

std::string_view kept_text(std::string_view text, Arena& arena) {
  return arena.keep(std::string(text));
}

template <class Ids, class Message>
void write_task_lists(Message& message, const Tasks& tasks, Arena& arena) {
  const auto list = [&](Role role) {
    std::vector<Ids> out = task_ids<Ids>(tasks, role);
    for (Ids& ids : out) ids.subtopology_id = kept_text(ids.subtopology_id, arena);
    return out;
  };
  message.active_tasks = list(Role::kActive);
  message.standby_tasks = list(Role::kStandby);
  message.warmup_tasks = list(Role::kWarmup);
}

void add_input_partitions(const Topology& topology, const ClusterImage& image,
                          const HeartbeatResponse::TaskIds& tasks,
                          std::vector<HeartbeatResponse::TopicPartition>& out, Arena& arena) {
  const Subtopology* subtopology = topology.subtopology(tasks.subtopology_id);
  if (!subtopology) return;
  for (const std::string_view name : input_topics(*subtopology)) {
    const TopicImage* topic = image.topic(name);
    if (!topic) continue;
    // An input topic may have fewer partitions than its subtopology has tasks.
    const auto end =
        std::ranges::lower_bound(tasks.partitions, static_cast<int32_t>(topic->partitions.size()));
    if (end != tasks.partitions.begin())
      out.push_back({kept_text(name, arena), {tasks.partitions.begin(), end}});
  }
}

std::vector<std::string_view> sorted_names(std::vector<std::string_view> names, Arena& arena) {
  std::ranges::sort(names);
  for (std::string_view& name : names) name = kept_text(name, arena);
  return names;
}

std::vector<DescribeResponse::TopicInfo> described_topics(const std::vector<InternalTopic>& topics,
                                                          const TopicLayout* layout, Arena& arena) {
  std::vector<DescribeResponse::TopicInfo> out;
  for (const InternalTopic& topic : topics) {
    out.push_back({kept_text(topic.name, arena),
                   layout ? layout->partitions.at(topic.name) : topic.partitions,
                   topic.replication_factor,
                   {}});
    for (const auto& config : topic.topic_configs)
      out.back().topic_configs.push_back({kept_text(config.key, arena), kept_text(config.value, arena)});
  }
  std::ranges::sort(out, {}, &DescribeResponse::TopicInfo::name);
  return out;
}

DescribeResponse::Topology described_topology(const Topology& topology, const TopicLayout* layout,
                                              Arena& arena) {
  DescribeResponse::Topology out{.epoch = topology.epoch()};
  auto& subtopologies = out.subtopologies.emplace();
  for (const Subtopology& s : topology.value().subtopologies)
    subtopologies.push_back({kept_text(s.subtopology_id, arena), sorted_names(s.source_topics, arena),
                             sorted_names(s.repartition_sink_topics, arena),
                             described_topics(s.state_changelog_topics, layout, arena),
                             described_topics(s.repartition_source_topics, layout, arena)});
  std::ranges::sort(subtopologies, {}, &DescribeResponse::Subtopology::subtopology_id);
  return out;
}

std::vector<DescribeResponse::TaskOffset> described_offsets(const TaskOffsets& offsets, Arena& arena) {
  std::vector<DescribeResponse::TaskOffset> out;
  out.reserve(offsets.size());
  for (const auto& [task, offset] : offsets)
    out.push_back({arena.keep(task.subtopology), task.partition, offset});
  return out;
}

DescribeResponse::Member described_member(const StreamsGroup& group, const Member& member, Arena& arena) {
  const MemberMetadata& metadata = *member.metadata;
  DescribeResponse::Member out{.member_id = arena.keep(*member.id),
                               .member_epoch = member.current->epoch,
                               .client_id = arena.keep(metadata.client_id),
                               .client_host = arena.keep(metadata.client_host),
                               .topology_epoch = metadata.topology_epoch,
                               .process_id = arena.keep(metadata.process_id)};
  if (metadata.instance_id) out.instance_id = arena.keep(*metadata.instance_id);
  if (metadata.rack_id) out.rack_id = arena.keep(*metadata.rack_id);
  if (metadata.endpoint)
    out.user_endpoint =
        DescribeResponse::Endpoint{arena.keep(metadata.endpoint->host), metadata.endpoint->port};
  for (const auto& [key, value] : metadata.tags)
    out.client_tags.push_back({arena.keep(key), arena.keep(value)});
  const auto& reported = group.memory().reported;
  if (const auto at = reported.find(*member.id); at != reported.end()) {
    out.task_offsets = described_offsets(at->second.offsets, arena);
    out.task_end_offsets = described_offsets(at->second.end_offsets, arena);
  }
  write_task_lists<DescribeResponse::TaskIds>(out.assignment, member.current->assigned, arena);
  write_task_lists<DescribeResponse::TaskIds>(out.target_assignment, group.target(*member.id), arena);
  return out;
}

}  // namespace

void set_tasks(HeartbeatResponse& response, const Tasks& tasks, Arena& arena) {
  write_task_lists<HeartbeatResponse::TaskIds>(response, tasks, arena);
}

std::vector<HeartbeatResponse::EndpointToPartitions> partitions_by_endpoint(const StreamsGroup& group,
                                                                            const ClusterImage& image,
                                                                            Arena& arena) {
  std::vector<HeartbeatResponse::EndpointToPartitions> out;
  group.members().for_each([&](const std::string& /*id*/, const Member& member) {
    const auto& endpoint = member.metadata->endpoint;
    if (!endpoint) return;
    auto& entry = out.emplace_back();
    entry.user_endpoint = {arena.keep(endpoint->host), endpoint->port};
    for (const Role role : {Role::kActive, Role::kStandby, Role::kWarmup})
      for (const auto& tasks : task_ids<HeartbeatResponse::TaskIds>(member.current->assigned, role))
        add_input_partitions(*group.topology(), image, tasks,
                             role == Role::kActive ? entry.active_partitions : entry.standby_partitions,
                             arena);
  });
  return out;
}

protocol::CreateTopicsRequest creation_request(const TopicLayout& layout, Arena& arena) {
  protocol::CreateTopicsRequest out;
  size_t records = 0;
  for (const auto& [name, wanted] : layout.missing) {
    const int32_t partitions = layout.partitions.at(name);
    records += 1 + static_cast<size_t>(partitions) + wanted->topic_configs.size();
    if (records > kMaxRecordsPerCreation && !out.topics.empty()) break;
    auto& topic = out.topics.emplace_back();
    topic.name = kept_text(name, arena);
    topic.num_partitions = partitions;
    topic.replication_factor = wanted->replication_factor == 0 ? int16_t{-1} : wanted->replication_factor;
    for (const auto& config : wanted->topic_configs)
      topic.configs.push_back({kept_text(config.key, arena), kept_text(config.value, arena)});
  }
  return out;
}

DescribedGroup describe_group(const StreamsGroup& group, const TopicLayout* layout, Arena& arena) {
  DescribedGroup out{.group_id = arena.keep(group.id()),
                     .group_state = group.listing().state,
                     .group_epoch = group.metadata().epoch,
                     .assignment_epoch = group.assignment_epoch(),
                     .assignor_name = kStickyAssignor};
  if (group.topology()) out.topology = described_topology(*group.topology(), layout, arena);
  group.members().for_each([&](const std::string& /*id*/, const Member& member) {
    out.members.push_back(described_member(group, member, arena));
  });
  return out;
}

}  // namespace moldau::streams
