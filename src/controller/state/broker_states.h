// How the controller sees a broker, and what a heartbeat changes about it.
#pragma once
#include <string_view>

namespace moldau {

enum class BrokerControlState {
  kFenced,              // not counted on: leads nothing, is in no ISR
  kUnfenced,            // active
  kControlledShutdown,  // unfenced, but leaving: its leaderships are being moved
  kShutdownNow,         // may go; fenced
};

struct BrokerTransition {
  BrokerControlState from;
  BrokerControlState to;
  std::string_view when;
  std::string_view records;
};

inline constexpr BrokerTransition kBrokerTransitions[] = {
    {BrokerControlState::kFenced, BrokerControlState::kUnfenced,
     "the broker requests unfencing, and has replayed the metadata up to its registration",
     "BrokerRegistrationChange(unfence), PartitionChange of leaderless partitions"},
    {BrokerControlState::kFenced, BrokerControlState::kShutdownNow, "the broker requests shutdown",
     "PartitionChange, BrokerRegistrationChange(fence)"},
    {BrokerControlState::kUnfenced, BrokerControlState::kFenced,
     "the broker requests fencing, its session expires, or it has crashed",
     "PartitionChange(isr without the broker), BrokerRegistrationChange(fence)"},
    {BrokerControlState::kUnfenced, BrokerControlState::kControlledShutdown,
     "the broker requests shutdown and leads partitions",
     "BrokerRegistrationChange(in controlled shutdown), PartitionChange(isr without the broker)"},
    {BrokerControlState::kUnfenced, BrokerControlState::kShutdownNow,
     "the broker requests shutdown and leads no partition",
     "PartitionChange(isr without the broker), BrokerRegistrationChange(fence)"},
    {BrokerControlState::kControlledShutdown, BrokerControlState::kShutdownNow,
     "the broker leads no partition, and all active brokers have replayed the leader changes",
     "PartitionChange, BrokerRegistrationChange(fence)"},
};

constexpr std::string_view name_of(BrokerControlState state) {
  constexpr std::string_view kNames[] = {"FENCED", "UNFENCED", "CONTROLLED_SHUTDOWN", "SHUTDOWN_NOW"};
  return kNames[static_cast<int>(state)];
}

constexpr const BrokerTransition* find_transition(BrokerControlState from, BrokerControlState to) {
  for (const BrokerTransition& t : kBrokerTransitions)
    if (t.from == from && t.to == to) return &t;
  return nullptr;
}

struct HeartbeatFacts {
  bool wants_fence = false;
  bool wants_shutdown = false;
  bool caught_up = false;  // has the metadata up to its own registration
  bool leads_partitions = false;
  bool others_caught_up = false;  // all active brokers have the metadata up to its shutdown offset
};

BrokerControlState next_broker_state(BrokerControlState now, const HeartbeatFacts& facts);

}  // namespace moldau
