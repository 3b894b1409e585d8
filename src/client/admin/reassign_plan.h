// Which replicas move where. Plans in the JSON of kafka-reassign-partitions, read and written; and new plans, made of what
// is there and of the brokers that are to be left or used. Pure.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "client/admin/log_dir_moves.h"
#include "client/admin/reassignments.h"
#include "client/topics.h"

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
};

inline bool may_use(const MoveWish& wish, int32_t id) {
  return !wish.from.contains(id) && (wish.to.empty() || wish.to.contains(id));
}

// Those that change something. Each replica on a broker to be left goes to one that has none of the partition: from a rack that
// the partition isn't in if there is one, then the one with the fewest replicas (preferred leaders, where the first of the
// partition is replaced), then the lowest id. It takes the place in the order, so leaderships are spread as they were.
// INVALID_REPLICATION_FACTOR if there are too few brokers; BROKER_NOT_AVAILABLE names one that isn't there.
Result<std::vector<Move>> plan_moves(const std::vector<TopicInfo>& topics, const std::vector<Broker>& brokers,
                                     const MoveWish& wish);

struct BalancedPlan {
  std::vector<Move> moves;
  int64_t pinned =
      0;  // partitions that were not balanced: they have a placeholder, or a broker that may not be used
};
// plan_moves(), then balance() of the chosen topics over the brokers that may be used. Other topics do not count.
Result<BalancedPlan> plan_balanced_moves(const std::vector<TopicInfo>& topics,
                                         const std::vector<Broker>& brokers, const MoveWish& wish);

}  // namespace moldau::client
