#include "coordinator/group/streams/topic_layout.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/java_text.h"

namespace moldau::streams {
namespace {

constexpr size_t kTopicsInStatus = 3;

using NameSet = std::set<std::string_view>;

std::string some_names(const NameSet& topics) {
  std::string out;
  size_t named = 0;
  for (const std::string_view topic : topics) {
    if (named == kTopicsInStatus)
      return fmt::format("{} and {} additional topics", out, topics.size() - named);
    if (named++ > 0) out += ", ";
    out += topic;
  }
  return out;
}

// Kafka's counts depend on the order in which it visits the subtopologies, which is that of a java.util.HashMap by id.
std::vector<const Subtopology*> in_kafka_order(const std::vector<Subtopology>& subtopologies) {
  size_t buckets = 16;
  while (subtopologies.size() > buckets / 4 * 3) buckets *= 2;
  std::multimap<size_t, const Subtopology*> by_bucket;
  for (const Subtopology& subtopology : subtopologies) {
    const auto hash = static_cast<uint32_t>(java_hash_code(subtopology.subtopology_id));
    by_bucket.emplace((hash ^ (hash >> 16)) % buckets, &subtopology);
  }
  std::vector<const Subtopology*> out;
  out.reserve(by_bucket.size());
  for (const auto& [bucket, subtopology] : by_bucket) out.push_back(subtopology);
  return out;
}

class LayoutPlanner {
 public:
  LayoutPlanner(const Topology& topology, const ClusterImage& image)
      : image_(image), subtopologies_(in_kafka_order(topology.value().subtopologies)) {}

  // All steps run despite a problem, so that an invalid topology is refused before its source topics exist.
  Result<TopicLayout> plan() && {
    find_missing_sources();
    note_repartition_topics();
    TRY(size_repartition_topics());
    for (const Subtopology* subtopology : subtopologies_)
      for (const auto& group : subtopology->copartition_groups) copartition(*subtopology, group);
    TRY(size_tasks());
    find_missing_internal_topics();
    if (out_.problem) out_.tasks.clear();
    return std::move(out_);
  }

 private:
  // The first problem counts.
  void report(StatusCode code, std::string detail) {
    if (!out_.problem) out_.problem = GroupStatus{code, std::move(detail)};
  }

  // A missing source topic counts as one partition.
  int32_t count(std::string_view topic) const {
    if (const TopicImage* known = image_.topic(topic))
      return std::max(static_cast<int32_t>(known->partitions.size()), 1);
    const auto planned = out_.partitions.find(topic);
    return planned == out_.partitions.end() ? 1 : std::max(planned->second, 1);
  }

  void find_missing_sources() {
    NameSet missing;
    for (const Subtopology* subtopology : subtopologies_)
      for (const std::string_view topic : subtopology->source_topics)
        if (!image_.topic(topic)) missing.insert(topic);
    if (!missing.empty())
      report(StatusCode::kMissingSourceTopics,
             fmt::format("Source topics {} are missing.", some_names(missing)));
  }

  void note_repartition_topics() {
    for (const Subtopology* subtopology : subtopologies_) {
      for (const InternalTopic& topic : subtopology->repartition_source_topics) {
        repartition_.insert(topic.name);
        if (topic.partitions == 0) continue;
        fixed_.insert(topic.name);
        out_.partitions[topic.name] = topic.partitions;
      }
    }
  }

  // A repartition topic without a fixed count gets the largest known count among the inputs of its first writer.
  Status size_repartition_topics() {
    struct TopicWriter {
      int32_t source_count = 0;
      std::vector<int32_t*> inputs, outputs;  // counts of repartition topics; 0: unknown
    };
    std::vector<TopicWriter> writers;
    for (const Subtopology* subtopology : subtopologies_) {
      TopicWriter& writer = writers.emplace_back();
      for (const std::string_view topic : subtopology->source_topics)
        writer.source_count = std::max(writer.source_count, count(topic));
      for (const InternalTopic& topic : subtopology->repartition_source_topics)
        writer.inputs.push_back(&out_.partitions[topic.name]);
      for (const std::string_view topic : subtopology->repartition_sink_topics)
        writer.outputs.push_back(&out_.partitions[topic]);
    }
    for (bool progress = true; std::exchange(progress, false);) {
      for (const TopicWriter& writer : writers) {
        int32_t largest = writer.source_count;
        for (const int32_t* input : writer.inputs) largest = std::max(largest, *input);
        for (int32_t* output : writer.outputs) {
          if (*output != 0 || largest == 0) continue;
          *output = largest;
          progress = true;
        }
      }
    }
    for (const auto& [topic, partitions] : out_.partitions)
      if (partitions == 0)
        return invalid_topology(fmt::format(
            "Repartition topic {} has no partition count, and no source topic leads to it.", topic));
    return {};
  }

  void require_count(std::string_view topic, std::string_view model) {
    if (count(topic) == count(model)) return;
    report(StatusCode::kIncorrectlyPartitionedTopics,
           fmt::format("Topics {} and {} must have the same number of partitions, but have {} and {}.", model,
                       topic, count(model), count(topic)));
  }

  // The topic whose count a copartition group gets.
  std::string_view model_of(const NameSet& topics) {
    for (const std::string_view topic : topics)
      if (!repartition_.contains(topic)) return topic;
    if (fixed_.empty())
      return *std::ranges::max_element(topics, {}, [this](std::string_view topic) { return count(topic); });
    // Kafka takes the fixed counts of the whole topology here, not only those of the group.
    if (!std::exchange(compared_fixed_, true))
      for (const std::string_view topic : fixed_) require_count(topic, *fixed_.begin());
    return *fixed_.begin();
  }

  void copartition(const Subtopology& subtopology, const TopologyValue::CopartitionGroup& group) {
    NameSet topics;
    for (const int16_t i : group.source_topics)
      topics.insert(subtopology.source_topics[static_cast<size_t>(i)]);
    for (const int16_t i : group.repartition_source_topics)
      topics.insert(subtopology.repartition_source_topics[static_cast<size_t>(i)].name);
    if (topics.empty() || out_.problem) return;
    const std::string_view model = model_of(topics);
    for (const std::string_view topic : topics) {
      if (repartition_.contains(topic) && !fixed_.contains(topic))
        out_.partitions[topic] = count(model);
      else
        require_count(topic, model);
    }
  }

  // A changelog topic has one partition for each task.
  Status size_tasks() {
    size_t input_partitions = 0;
    for (const Subtopology* subtopology : subtopologies_) {
      TaskRange& tasks = out_.tasks[subtopology->subtopology_id];
      for (const std::string_view topic : input_topics(*subtopology)) {
        tasks.count = std::max(tasks.count, count(topic));
        input_partitions += static_cast<size_t>(count(topic));
      }
      tasks.stateful = !subtopology->state_changelog_topics.empty();
      for (const InternalTopic& topic : subtopology->state_changelog_topics)
        out_.partitions[topic.name] = tasks.count;
    }
    if (input_partitions <= kMaxInputPartitions) return {};
    return invalid_topology(fmt::format("The topology reads {} partitions; the limit is {}.",
                                        input_partitions, kMaxInputPartitions));
  }

  void find_missing_internal_topics() {
    for (const Subtopology* subtopology : subtopologies_) {
      for (const InternalTopic& topic : subtopology->repartition_source_topics) compare_with_cluster(topic);
      for (const InternalTopic& topic : subtopology->state_changelog_topics) compare_with_cluster(topic);
    }
    if (out_.problem) out_.missing.clear();  // their counts are not final
    NameSet names;
    for (const auto& [name, topic] : out_.missing) names.insert(name);
    if (!names.empty())
      report(StatusCode::kMissingInternalTopics, "Internal topics are missing: " + some_names(names));
  }

  void compare_with_cluster(const InternalTopic& topic) {
    const int32_t expected = out_.partitions.at(topic.name);
    if (!image_.topic(topic.name))
      out_.missing[topic.name] = &topic;
    else if (count(topic.name) != expected)
      report(StatusCode::kIncorrectlyPartitionedTopics,
             fmt::format("Internal topic {} has {} partitions, but the topology needs {}.", topic.name,
                         count(topic.name), expected));
  }

  const ClusterImage& image_;
  const std::vector<const Subtopology*> subtopologies_;
  NameSet repartition_;
  NameSet fixed_;  // the repartition topics whose count the application has set
  bool compared_fixed_ = false;
  TopicLayout out_;
};

}  // namespace

Result<TopicLayout> lay_out_topics(const Topology& topology, const ClusterImage& image) {
  TRY(check_topology(topology.value()));
  return LayoutPlanner(topology, image).plan();
}

}  // namespace moldau::streams
