// A request to the share coordinator (APIs 83 to 87), independent of its encoding.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/share/share_state.h"

namespace moldau {

enum class ShareStateAction : uint8_t { kInitialize, kRead, kWrite, kDelete, kReadSummary };

struct ShareStatePart {
  TopicPartition partition;
  ShareState state = {};  // only the fields that the action's API has
};

struct ShareStateRequest {
  ShareStateAction action = ShareStateAction::kRead;
  std::string group;
  std::vector<ShareStatePart> parts = {};
};

// Its Java hash code selects the partition of __share_group_state.
inline std::string share_coordinator_key(std::string_view group, const TopicPartition& partition) {
  return std::string(group) + ':' + partition.topic_id.text() + ':' +
         std::to_string(partition.partition.value);
}

// Each message and record has a type of its own for batches, with the same fields.
template <class WireBatches>
std::vector<StateBatch> from_wire_batches(const WireBatches& wire) {
  std::vector<StateBatch> batches;
  batches.reserve(wire.size());
  for (const auto& batch : wire)
    batches.push_back({Offset(batch.first_offset), Offset(batch.last_offset),
                       static_cast<DeliveryState>(batch.delivery_state), batch.delivery_count});
  return batches;
}

template <class WireBatches>
void to_wire_batches(const std::vector<StateBatch>& batches, WireBatches& wire) {
  wire.reserve(batches.size());
  for (const StateBatch& batch : batches)
    wire.push_back(
        {batch.first.value, batch.last.value, static_cast<int8_t>(batch.state), batch.delivery_count});
}

// Likewise, each has some of the fields of ShareState. These two copy the fields that it has.
template <class Wire>
ShareState from_wire_state(const Wire& wire) {
  ShareState state;
  if constexpr (requires { wire.state_epoch; }) state.state_epoch = wire.state_epoch;
  if constexpr (requires { wire.leader_epoch; }) state.leader_epoch = LeaderEpoch(wire.leader_epoch);
  if constexpr (requires { wire.start_offset; }) state.start_offset = Offset(wire.start_offset);
  if constexpr (requires { wire.delivery_complete_count; })
    state.delivery_complete_count = wire.delivery_complete_count;
  if constexpr (requires { wire.state_batches; }) state.batches = from_wire_batches(wire.state_batches);
  return state;
}

template <class Wire>
void to_wire_state(const ShareState& state, Wire& wire) {
  if constexpr (requires { wire.state_epoch; }) wire.state_epoch = state.state_epoch;
  if constexpr (requires { wire.leader_epoch; }) wire.leader_epoch = state.leader_epoch.value;
  if constexpr (requires { wire.start_offset; }) wire.start_offset = state.start_offset.value;
  if constexpr (requires { wire.delivery_complete_count; })
    wire.delivery_complete_count = state.delivery_complete_count;
  if constexpr (requires { wire.state_batches; }) to_wire_batches(state.batches, wire.state_batches);
}

}  // namespace moldau
