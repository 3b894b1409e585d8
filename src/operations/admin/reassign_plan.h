// Which replicas move where. Plans in the JSON of kafka-reassign-partitions, read and written; and new plans, made of what
// is there and of the brokers that are to be left or used. Pure.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "client/topics.h"
#include "metadata/balance/planner.h"
#include "operations/admin/log_dir_moves.h"
#include "operations/admin/reassignments.h"

namespace moldau::client {

struct Move {
  std::string topic;
  int32_t partition = 0;
  std::vector<int32_t> replicas;        // the target, in the order of preference
  std::vector<std::string> log_dirs{};  // for each replica a path or "any"; empty: all are "any"
  bool operator==(const Move&) const = default;
};

// {"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,2]}, …]}, optionally with "log_dirs".
// INVALID_REQUEST says what is wrong with it.
Result<std::vector<Move>> parse_moves(std::string_view json);
std::string moves_json(const std::vector<Move>& moves);
// The replicas for which the move names a directory.
std::map<ReplicaId, std::string> log_dirs_of(const Move& move);

// Gives each partition that is being reassigned its target replicas, because a new plan starts from those. `topics` is sorted by name.
void apply_targets(std::span<const Reassignment> running, std::vector<TopicInfo>& topics);

struct MoveWish {
  std::vector<std::string> topics;            // empty: all
  std::set<int32_t> from;                     // brokers to leave; empty: those that aren't in `to`
  std::set<int32_t> to;                       // brokers that may be used; empty: all that aren't in `from`
  std::optional<int32_t> replication_factor;  // nullopt: as it is
  PlacementGoal goal{};
  int32_t max_disk_percent = 85;  // for the goals `size` and `traffic`
  std::set<int32_t> cordoned{};   // brokers that get no replica
};

inline bool may_use(const MoveWish& wish, int32_t id) {
  return !wish.from.contains(id) && !wish.cordoned.contains(id) && (wish.to.empty() || wish.to.contains(id));
}

struct LoadSamples;
struct MovePlan {
  std::vector<Move> moves;  // those that change something
  int64_t pinned =
      0;  // partitions that a goal left alone: they have a placeholder, or a broker that may not be used
};
// Gives the wish to the planner. With the goal `counts`, topics that are not named do not count. The goals `size` and
// `traffic` need `samples`; otherwise they only let small replicas move first.
// INVALID_REPLICATION_FACTOR if there are too few brokers; BROKER_NOT_AVAILABLE names one that isn't there.
Result<MovePlan> plan_moves(const std::vector<TopicInfo>& topics, const std::vector<Broker>& brokers,
                            const MoveWish& wish, const LoadSamples* samples = nullptr);
std::vector<ReassignmentWish> wishes_of(std::span<const Move> moves);

// Why the controller would refuse some of the moves, so that none is started. `topics` is sorted by name.
std::vector<Error> check_moves(std::span<const ReassignmentWish> moves, const std::vector<TopicInfo>& topics,
                               const std::set<int32_t>& registered, const std::set<int32_t>& cordoned);
// A sentence for each topic that the moves leave with fewer replicas. `targets` is sorted by name.
std::vector<std::string> losses_of_replicas(std::span<const ReassignmentWish> moves,
                                            const std::vector<TopicInfo>& targets);

}  // namespace moldau::client
