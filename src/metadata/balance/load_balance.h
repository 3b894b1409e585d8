// Evens out bytes on disk and traffic over brokers, and copies few bytes for it. Pure.
//
// Invariants
//   RacksStay     no partition ends in fewer racks than it began in
//   RoomHolds     the copies that a broker receives fit into its room, even if none of its own replicas has left yet
//   LeadersFirst  traffic moves by reordering replicas before it moves by copying them
//   Settles       each step lowers the variance of the loads, and none is made while all brokers are within the tolerance
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace moldau {

inline constexpr double kLoadTolerance = 0.1;  // of the mean
// A larger step would nearly reverse the loads of two brokers, and noise would then undo it.
inline constexpr double kMaxShareOfGap = 0.9;

struct PartitionLoad {
  double bytes = 0;                   // of one replica
  double produced = 0, consumed = 0;  // bytes per second

  // Every replica receives the records. The first one also sends them to the others, and to the consumers.
  double traffic_at(size_t place, size_t replicas) const {
    return place > 0 ? produced : produced * static_cast<double>(replicas) + consumed;
  }
};

struct LoadedPartition {
  std::vector<int32_t> holders;   // the brokers that have its records
  std::vector<int32_t> replicas;  // the target. Any broker may replace one that is no holder
  PartitionLoad load;
  bool pinned = false;  // it counts, but does not change. So does one with a replica on an unlisted broker
};

struct LoadedBroker {
  std::string rack;
  double room = 0;         // the bytes that it may receive; negative: not even an empty replica
  double other_bytes = 0;  // of partitions that are not listed
};

struct LoadGoal {
  bool size = false, traffic = false;
  int64_t max_trials = 200'000'000;  // bounds the time. A plan that reaches it is valid, but incomplete
};

// Changes `replicas`. Fails with the index of a partition that needs a new replica for which no broker has room.
std::optional<size_t> balance_load(std::span<LoadedPartition> partitions,
                                   const std::map<int32_t, LoadedBroker>& brokers, const LoadGoal& goal);

}  // namespace moldau
