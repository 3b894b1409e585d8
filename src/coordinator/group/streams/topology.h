// Topology: the subtopologies of a Streams application, with the topics that they read and write. Immutable.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "base/persistent_map.h"
#include "base/result.h"
#include "protocol/coordinator/streams_group_topology.h"
#include "protocol/messages/streams_group_heartbeat.h"

namespace moldau::streams {

// See docs/features/streams.md.
inline constexpr size_t kMaxTopologyBytes = 1 << 20;
inline constexpr size_t kMaxSubtopologies = 2'000;
inline constexpr size_t kMaxSubtopologyIdBytes = 100;
inline constexpr size_t kMaxTopologyTopics = 10'000;
inline constexpr size_t kMaxInputPartitions = 100'000;  // also bounds the number of tasks

using TopologyValue = protocol::StreamsGroupTopologyValue;
using Subtopology = TopologyValue::Subtopology;
using InternalTopic = TopologyValue::TopicInfo;

inline std::unexpected<Error> invalid_topology(std::string message) {
  return fail(ErrorCode::kStreamsInvalidTopology, std::move(message));
}

// The result points into the request.
TopologyValue topology_value(const protocol::StreamsGroupHeartbeatRequest::Topology& topology);
// Checks the limits, and the rules that concern one subtopology. Error: STREAMS_INVALID_TOPOLOGY.
Status check_topology(const TopologyValue& topology);
// The source topics and the repartition source topics.
std::vector<std::string_view> input_topics(const Subtopology& subtopology);

class Topology {
 public:
  // Copies what `value` points to. It need not be valid.
  explicit Topology(TopologyValue value);

  const TopologyValue& value() const { return value_; }
  int32_t epoch() const { return value_.epoch; }
  // The order of the subtopologies does not matter.
  bool same_as(const TopologyValue& other) const;

  // Null if there is no such subtopology.
  const Subtopology* subtopology(std::string_view id) const { return find(by_id_, id); }
  const Subtopology* reader_of(std::string_view topic) const { return find(by_input_, topic); }
  // The input and changelog topics, as keys.
  const PersistentMap<std::string, int32_t>& required_topics() const { return required_; }

 private:
  using Index = std::map<std::string_view, size_t>;
  const Subtopology* find(const Index& index, std::string_view key) const;

  TopologyValue value_;
  Buffer texts_;
  Index by_id_, by_input_;
  PersistentMap<std::string, int32_t> required_;
};

}  // namespace moldau::streams
