#include "coordinator/group/streams/topology.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/quote.h"
#include "coordinator/group/common/group_record.h"
#include "protocol/copy_views.h"

namespace moldau::streams {
namespace {

std::vector<InternalTopic> stored_topics(
    const std::vector<protocol::StreamsGroupHeartbeatRequest::TopicInfo>& topics) {
  std::vector<InternalTopic> out;
  for (const auto& topic : topics) {
    out.push_back({topic.name, topic.partitions, topic.replication_factor, {}});
    for (const auto& config : topic.topic_configs)
      out.back().topic_configs.push_back({config.key, config.value});
  }
  return out;
}

Status check_internal_topics(const std::vector<InternalTopic>& topics) {
  std::set<std::string_view> names;
  for (const InternalTopic& topic : topics) {
    if (!names.insert(topic.name).second)
      return invalid_topology(fmt::format("A subtopology lists internal topic {} twice.", topic.name));
    if (topic.partitions < 0)
      return invalid_topology(fmt::format("Internal topic {} has a negative partition count.", topic.name));
    std::set<std::string_view> keys;
    for (const auto& config : topic.topic_configs)
      if (!keys.insert(config.key).second)
        return invalid_topology(
            fmt::format("Internal topic {} sets {} twice.", topic.name, quote(config.key)));
  }
  return {};
}

bool are_indexes(const std::vector<int16_t>& indexes, size_t size) {
  return std::ranges::all_of(indexes, [size](int16_t i) { return i >= 0 && std::cmp_less(i, size); });
}

Status check_subtopology(const Subtopology& subtopology) {
  const std::string_view id = subtopology.subtopology_id;
  // Java would decode different invalid UTF-8 to equal ids, and then fail to load the record.
  if (id.size() > kMaxSubtopologyIdBytes || escape_controls(id) != id)
    return invalid_topology(
        fmt::format("A subtopology id must be printable text of at most {} bytes.", kMaxSubtopologyIdBytes));
  if (subtopology.source_topics.empty() && subtopology.repartition_source_topics.empty())
    return invalid_topology(fmt::format("Subtopology {} has no source topic.", id));
  for (const InternalTopic& topic : subtopology.state_changelog_topics)
    if (topic.partitions != 0)
      return invalid_topology(
          fmt::format("Changelog topic {} must not have a partition count of its own.", topic.name));
  for (const auto& group : subtopology.copartition_groups)
    if (!are_indexes(group.source_topics, subtopology.source_topics.size()) ||
        !are_indexes(group.repartition_source_topics, subtopology.repartition_source_topics.size()))
      return invalid_topology(
          fmt::format("A copartition group of subtopology {} has a topic index out of range.", id));
  TRY(check_internal_topics(subtopology.state_changelog_topics));
  return check_internal_topics(subtopology.repartition_source_topics);
}

std::string canonical_bytes(TopologyValue value) {
  std::ranges::sort(value.subtopologies, {}, &Subtopology::subtopology_id);
  return record_bytes(value);
}

}  // namespace

TopologyValue topology_value(const protocol::StreamsGroupHeartbeatRequest::Topology& topology) {
  TopologyValue out{.epoch = topology.epoch};
  for (const auto& from : topology.subtopologies) {
    Subtopology& to = out.subtopologies.emplace_back();
    to.subtopology_id = from.subtopology_id;
    to.source_topics = from.source_topics;
    to.source_topic_regex = from.source_topic_regex;
    to.state_changelog_topics = stored_topics(from.state_changelog_topics);
    to.repartition_sink_topics = from.repartition_sink_topics;
    to.repartition_source_topics = stored_topics(from.repartition_source_topics);
    for (const auto& group : from.copartition_groups)
      to.copartition_groups.push_back(
          {group.source_topics, group.source_topic_regex, group.repartition_source_topics});
  }
  return out;
}

Status check_topology(const TopologyValue& topology) {
  if (topology.epoch < 0) return invalid_topology("The topology epoch must not be negative.");
  size_t topics = 0;
  for (const Subtopology& s : topology.subtopologies)
    topics += s.source_topics.size() + s.state_changelog_topics.size() + s.repartition_sink_topics.size() +
              s.repartition_source_topics.size();
  if (topology.subtopologies.size() > kMaxSubtopologies || topics > kMaxTopologyTopics ||
      record_bytes(topology).size() > kMaxTopologyBytes)
    return invalid_topology(fmt::format(
        "The topology is too large: the limits are {} subtopologies, {} topic names and {} bytes.",
        kMaxSubtopologies, kMaxTopologyTopics, kMaxTopologyBytes));
  std::set<std::string_view> ids;
  for (const Subtopology& subtopology : topology.subtopologies) {
    TRY(check_subtopology(subtopology));
    if (!ids.insert(subtopology.subtopology_id).second)
      return invalid_topology(fmt::format("Two subtopologies have the id {}.", subtopology.subtopology_id));
  }
  return {};
}

std::vector<std::string_view> input_topics(const Subtopology& subtopology) {
  std::vector<std::string_view> out = subtopology.source_topics;
  for (const InternalTopic& topic : subtopology.repartition_source_topics) out.push_back(topic.name);
  return out;
}

Topology::Topology(TopologyValue value)
    : value_(std::move(value)), texts_(protocol::copy_views(*TopologyValue::kInfo.root, &value_)) {
  for (size_t i = 0; i < value_.subtopologies.size(); ++i) {
    const Subtopology& subtopology = value_.subtopologies[i];
    by_id_[subtopology.subtopology_id] = i;
    for (const std::string_view topic : input_topics(subtopology)) {
      by_input_[topic] = i;
      required_.set(std::string(topic), 1);
    }
    for (const InternalTopic& topic : subtopology.state_changelog_topics)
      required_.set(std::string(topic.name), 1);
  }
}

bool Topology::same_as(const TopologyValue& other) const {
  return canonical_bytes(value_) == canonical_bytes(other);
}

const Subtopology* Topology::find(const Index& index, std::string_view key) const {
  const auto at = index.find(key);
  return at == index.end() ? nullptr : &value_.subtopologies[at->second];
}

}  // namespace moldau::streams
