#include "coordinator/group/streams/topology_descriptions.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"
#include "protocol/codec.h"

namespace moldau::streams {
namespace {

constexpr Duration kMaxDescriptionPause = std::chrono::hours(1);
constexpr int8_t kSourceNode = 1, kProcessorNode = 2, kSinkNode = 3;
constexpr int8_t kDescriptionNotStored = 1, kDescriptionAvailable = 3;

Status check_node_types(const DescriptionUpdate::TopologyDescription& description) {
  for (const auto& subtopology : description.subtopologies)
    for (const auto& node : subtopology.nodes)
      if (node.node_type < kSourceNode || node.node_type > kSinkNode)
        return invalid_request(
            fmt::format("A node of the topology has the unknown type {}.", node.node_type));
  for (const auto& store : description.global_stores)
    if (store.source.node_type != kSourceNode || store.processor.node_type != kProcessorNode)
      return invalid_request("A global store needs a source node and a processor node.");
  return {};
}

DescribeResponse::TopologyDescriptionNode described_node(
    const DescriptionUpdate::TopologyDescriptionNode& node) {
  return {node.name, node.node_type, node.source_topics, node.sink_topic, node.stores, node.successors};
}

}  // namespace

bool TopologyDescriptions::request(const std::string& group, Instant now) {
  Entry& entry = groups_[group];
  if (!entry.update.empty() || now < entry.next_request) return false;
  entry.next_request = now + entry.pause;
  entry.pause = std::min(2 * entry.pause, kMaxDescriptionPause);
  return true;
}

Status TopologyDescriptions::store(const DescriptionUpdate& update) {
  TRY(check_node_types(update.topology_description));
  protocol::Encoder out(1024);
  protocol::encode(update, DescriptionUpdate::kVersions.last, out);
  Entry& entry = groups_[std::string(update.group_id)];
  const size_t others = bytes_ - entry.update.size();
  if (others + out.view().size() > kMaxBytes)
    return fail(ErrorCode::kStreamsTopologyDescriptionUpdateFailed,
                fmt::format("The description has {} bytes, but the coordinator has only {} left for "
                            "descriptions. The application is not affected.",
                            out.view().size(), kMaxBytes - others));
  std::string(as_text(out.view())).swap(entry.update);  // also frees the capacity of a longer one
  bytes_ = others + entry.update.size();
  return {};
}

void TopologyDescriptions::attach(DescribedGroup& group, Arena& arena) const {
  const auto at = groups_.find(group.group_id);
  const bool stored = at != groups_.end() && !at->second.update.empty();
  group.topology_description_status = stored ? kDescriptionAvailable : kDescriptionNotStored;
  if (!stored) return;
  protocol::Decoder in(arena.keep_bytes(at->second.update));
  DescriptionUpdate update;
  const Status decoded = protocol::decode(in, DescriptionUpdate::kVersions.last, update);
  ASSERT(decoded, "a request that was decoded once can be decoded again");
  auto& out = group.topology_description.emplace();
  for (const auto& subtopology : update.topology_description.subtopologies) {
    out.subtopologies.push_back({subtopology.subtopology_id, {}});
    for (const auto& node : subtopology.nodes) out.subtopologies.back().nodes.push_back(described_node(node));
  }
  for (const auto& store : update.topology_description.global_stores)
    out.global_stores.push_back({described_node(store.source), described_node(store.processor)});
}

void TopologyDescriptions::forget(std::string_view group) {
  const auto at = groups_.find(group);
  if (at == groups_.end()) return;
  bytes_ -= at->second.update.size();
  groups_.erase(at);
}

}  // namespace moldau::streams
