// The placement planner: decides which brokers hold the replicas of existing partitions, and in which order. Balancing,
// draining, a changed replication factor, the console and automatic healing all use it. Pure and deterministic.
//
// Properties of every plan
//   RacksStay     no partition ends in fewer racks than it began in, unless a broker leaves or the factor falls
//   OnlyAsked     without a goal, it copies only the replicas that must be new, and changes no other partition
//   Rests         planning again on the result changes nothing
// With the goal `counts`, and among the replicas that must be new also without it
//   TopicsEven    each topic's replicas and preferred leaders are as even over the brokers as racks allow
//   TotalsEven    so are those of all topics together. With racks of one size, brokers differ by at most one replica
//   NeverWorse    where unequal racks set a topic against the totals, neither ends less even than it began
//   FewBytes      replicas go from the fullest broker to the emptiest, the smallest first; leaders change by reordering
//   Failover      the partitions that a broker leads have different second replicas, as far as their replicas allow
// With the goal `counts`, each partition also spans as many racks as it can. Brokers without a rack share one.
// load_balance.h has the properties of the goals `size` and `traffic`.
#pragma once
#include <cmath>
#include <cstdint>
#include <expected>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace moldau {

inline constexpr double kLoadTolerance = 0.1;  // of the mean
// Brokers that differ by less are even, whatever the mean: on an idle cluster, a few records would decide.
inline constexpr double kNegligibleBytes = 256 * 1024, kNegligibleTraffic = 100 * 1024;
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

struct PlacedPartition {
  size_t topic = 0;              // topics are numbered from 0
  std::vector<int32_t> holders;  // its replicas now, in the order of preference
  PartitionLoad load{};
  size_t factor = 0;                // 0: as many replicas as now
  bool pinned = false;              // it counts, but does not change
  std::vector<int32_t> replicas{};  // the result
};

enum class BrokerRole : uint8_t {
  kReceives,
  kGives,  // it may lose replicas, but gets none
  kFixed,  // its partitions get only the changes that they must have. So do those of a broker that is not listed
  kLeaves,  // all its replicas move
};

struct PlacementBroker {
  std::string rack;
  BrokerRole role = BrokerRole::kReceives;
  // For the goals `size` and `traffic`:
  double room = HUGE_VAL;  // the bytes that it may receive; negative: not even an empty replica
  double other_bytes = 0;  // of partitions that are not listed
};
using PlacementBrokers = std::map<int32_t, PlacementBroker>;

struct PlacementGoal {
  bool counts = false;
  bool size = false, traffic = false;  // instead of `counts`
  bool reorders = true;                // false: a new replica takes the place of the one that it replaces
  double negligible_bytes = kNegligibleBytes;
  int64_t max_trials =
      200'000'000;  // bounds the time of a stage. A plan that reaches it is valid, but incomplete
};

struct PlacementFailure {
  enum class Cause : uint8_t { kTooFewBrokers, kNoRoom };
  size_t partition = 0;  // its index
  Cause cause = Cause::kTooFewBrokers;
};

// Fills `replicas` of each partition.
std::expected<void, PlacementFailure> plan_placement(std::span<PlacedPartition> partitions,
                                                     const PlacementBrokers& brokers,
                                                     const PlacementGoal& goal);

}  // namespace moldau
