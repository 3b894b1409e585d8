// TopicLayout: what follows from a topology and the cluster's topics: the tasks, and the partition counts of the internal topics.
//
// The counts must be exactly Kafka's. A group stops if its coordinator expects another count than an internal topic has.
#pragma once
#include <optional>

#include "coordinator/group/streams/topology.h"
#include "metadata/cluster_image.h"

namespace moldau::streams {

// The status codes of a heartbeat response.
enum class StatusCode : int8_t {
  kStaleTopology = 0,
  kMissingSourceTopics = 1,
  kIncorrectlyPartitionedTopics = 2,
  kMissingInternalTopics = 3,
  kShutdownApplication = 4,
  kAssignmentDelayed = 5,
  kMissingClientTags = 6,
};

struct GroupStatus {
  StatusCode code;
  std::string detail;
};

struct TaskRange {
  int32_t count = 0;
  bool stateful = false;
};
using TaskRanges = std::map<std::string_view, TaskRange>;  // by subtopology

// It points into the topology.
struct TopicLayout {
  std::optional<GroupStatus> problem;                        // why the group is not ready
  TaskRanges tasks;                                          // empty if there is a problem
  std::map<std::string_view, int32_t> partitions;            // of internal topics
  std::map<std::string_view, const InternalTopic*> missing;  // the internal topics to create
};

// Error: STREAMS_INVALID_TOPOLOGY.
Result<TopicLayout> lay_out_topics(const Topology& topology, const ClusterImage& image);

}  // namespace moldau::streams
