#include "operations/admin/reassign_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "client/json_input.h"
#include "operations/admin/load_plan.h"

namespace moldau::client {
namespace {

std::unexpected<Error> bad(const std::string& why) {
  return fail(
      ErrorCode::kInvalidRequest,
      why +
          R"(; a plan looks like {"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,2]}]})");
}

Result<Move> parse_move(const json::Value& entry) {
  const auto topic = json::as_string(json::find(&entry, "topic"));
  const auto partition = json::as_integer<int32_t>(json::find(&entry, "partition"));
  const json::Value* replicas = json::find(&entry, "replicas");
  if (!topic || !partition || !replicas || !replicas->is_array())
    return bad("each partition needs topic, partition and replicas");
  Move move{std::string(*topic), *partition, {}};
  for (const json::Value& id : replicas->get_array()) {
    const auto broker = json::as_integer<int32_t>(&id);
    if (!broker) return bad(fmt::format("{}-{}: replicas must be broker ids", move.topic, move.partition));
    move.replicas.push_back(*broker);
  }
  const auto dirs = json::elements(json::find(&entry, "log_dirs"));
  if (std::ranges::all_of(dirs, [](const json::Value& dir) { return json::as_string(&dir) == "any"; }))
    return move;
  if (dirs.size() != move.replicas.size() ||
      !std::ranges::all_of(dirs, [](const json::Value& dir) { return dir.is_string(); }))
    return bad(fmt::format(R"({}-{}: log_dirs must have a path or "any" for each replica)", move.topic,
                           move.partition));
  for (const json::Value& dir : dirs) move.log_dirs.emplace_back(dir.get_string());
  return move;
}

class MovePlanner {
 public:
  MovePlanner(const MoveWish& wish, const LoadSamples* samples)
      : wish_(wish), samples_(samples), chosen_(wish.topics.begin(), wish.topics.end()) {}

  Result<MovePlan> plan(const std::vector<TopicInfo>& topics, const std::vector<Broker>& brokers) {
    for (const Broker& broker : brokers)
      brokers_[broker.id.value] = {broker.rack.value_or(""), role_of(broker.id.value)};
    if (by_load()) TRY(samples_->limit_room(topics, wish_.max_disk_percent, brokers_));
    for (size_t i = 0; i < topics.size(); ++i)
      if (is_chosen(topics[i]) || !wish_.goal.counts)
        for (const PartitionInfo& p : topics[i].partitions) add(i, topics[i], p);
    if (const auto placed = plan_placement(partitions_, brokers_, wish_.goal); !placed)
      return explain(topics, placed.error());
    MovePlan plan;
    const bool has_goal = wish_.goal.counts || by_load();
    for (size_t i = 0; i < partitions_.size(); ++i) {
      const PlacedPartition& p = partitions_[i];
      if (p.replicas != p.holders) plan.moves.push_back({topics[p.topic].name, indexes_[i], p.replicas});
      plan.pinned +=
          has_goal && is_chosen(topics[p.topic]) &&
          (p.pinned || !std::ranges::all_of(p.replicas, [this](int32_t id) { return receives(id); }));
    }
    return plan;
  }

 private:
  bool by_load() const { return wish_.goal.size || wish_.goal.traffic; }
  bool is_chosen(const TopicInfo& topic) const { return chosen_.empty() || chosen_.contains(topic.name); }
  bool must_leave(int32_t id) const {
    return wish_.from.contains(id) || (wish_.from.empty() && !wish_.to.empty() && !wish_.to.contains(id));
  }
  bool receives(int32_t id) const {
    const auto at = brokers_.find(id);
    return at != brokers_.end() && at->second.role == BrokerRole::kReceives;
  }
  BrokerRole role_of(int32_t id) const {
    if (must_leave(id)) return BrokerRole::kLeaves;
    return may_use(wish_, id) ? BrokerRole::kReceives : BrokerRole::kFixed;
  }

  void add(size_t number, const TopicInfo& topic, const PartitionInfo& p) {
    const auto load = samples_ ? samples_->load_of(topic.name, p) : std::nullopt;
    const auto factor = static_cast<size_t>(wish_.replication_factor.value_or(std::ssize(p.replicas)));
    bool must_change = factor != p.replicas.size();
    for (const int32_t id : p.replicas) {
      if (!must_leave(id)) continue;
      brokers_[id].role = BrokerRole::kLeaves;  // it may be fenced, or a placeholder
      must_change = true;
    }
    const bool is_unmeasured = by_load() && !load && !must_change;
    partitions_.push_back(
        {number, p.replicas, load.value_or(PartitionLoad()), factor, !is_chosen(topic) || is_unmeasured});
    indexes_.push_back(p.index);
  }

  std::unexpected<Error> explain(const std::vector<TopicInfo>& topics,
                                 const PlacementFailure& failure) const {
    const PlacedPartition& p = partitions_[failure.partition];
    const std::string name = fmt::format("{}-{}", topics[p.topic].name, indexes_[failure.partition]);
    if (failure.cause == PlacementFailure::Cause::kNoRoom)
      return fail(ErrorCode::kInvalidReplicaAssignment,
                  fmt::format("{}: no broker of a suitable rack has room for it below {} % of its disk", name,
                              wish_.max_disk_percent));
    const auto usable = std::ranges::count_if(
        brokers_, [](const auto& entry) { return entry.second.role == BrokerRole::kReceives; });
    return fail(
        ErrorCode::kInvalidReplicationFactor,
        fmt::format(
            "{}: {} replicas need as many brokers, but only {} can be used{}", name, p.factor, usable,
            wish_.cordoned.empty() ? "" : fmt::format(" (cordoned: {})", fmt::join(wish_.cordoned, ", "))));
  }

  const MoveWish& wish_;
  const LoadSamples* samples_;
  const std::set<std::string_view> chosen_;
  PlacementBrokers brokers_;
  std::vector<PlacedPartition> partitions_;
  std::vector<int32_t> indexes_;  // of those partitions in their topics
};

Status check_brokers(const std::vector<Broker>& brokers, const std::set<int32_t>& named) {
  for (int32_t id : named)
    if (std::ranges::find(brokers, BrokerId(id), &Broker::id) == brokers.end())
      return fail(
          ErrorCode::kBrokerNotAvailable,
          fmt::format("broker {} is unknown or fenced; `moldau cluster brokers` lists the brokers", id));
  return {};
}

}  // namespace

Result<std::vector<Move>> parse_moves(std::string_view json) {
  TRY_ASSIGN(const json::Value root, parse_json_input(json));
  const json::Value* partitions = json::find(&root, "partitions");
  if (!partitions || !partitions->is_array()) return bad("the list of partitions is missing");
  if (const json::Value* version = json::find(&root, "version");
      version && json::as_integer<int32_t>(version) != 1)
    return bad("the version must be 1");
  std::vector<Move> moves;
  std::set<std::pair<std::string, int32_t>> seen;
  for (const json::Value& partition : partitions->get_array()) {
    TRY_ASSIGN(Move move, parse_move(partition));
    if (!seen.emplace(move.topic, move.partition).second)
      return bad(fmt::format("{}-{} is listed twice", move.topic, move.partition));
    moves.push_back(std::move(move));
  }
  if (moves.empty()) return bad("the list of partitions is empty");
  return moves;
}

std::map<ReplicaId, std::string> log_dirs_of(const Move& move) {
  std::map<ReplicaId, std::string> paths;
  for (size_t i = 0; i < move.log_dirs.size(); ++i)
    if (move.log_dirs[i] != "any") paths[{move.topic, move.partition, move.replicas[i]}] = move.log_dirs[i];
  return paths;
}

std::string moves_json(const std::vector<Move>& moves) {
  json::Array partitions;
  for (const Move& move : moves) {
    const auto dirs =
        move.log_dirs.empty() ? std::vector<std::string>(move.replicas.size(), "any") : move.log_dirs;
    partitions.push_back(json::Object{{"topic", move.topic},
                                      {"partition", move.partition},
                                      {"replicas", json::array_of(move.replicas)},
                                      {"log_dirs", json::array_of(dirs)}});
  }
  return json::serialize(json::Object{{"version", 1}, {"partitions", std::move(partitions)}});
}

void apply_targets(std::span<const Reassignment> running, std::vector<TopicInfo>& topics) {
  for (const Reassignment& r : running) {
    const auto topic = std::ranges::lower_bound(topics, r.topic, {}, &TopicInfo::name);
    if (topic == topics.end() || topic->name != r.topic) continue;
    const auto p = std::ranges::lower_bound(topic->partitions, r.partition, {}, &PartitionInfo::index);
    if (p == topic->partitions.end() || p->index != r.partition) continue;
    p->replicas = r.replicas;
    std::erase_if(p->replicas,
                  [&](int32_t id) { return std::ranges::find(r.removing, id) != r.removing.end(); });
  }
}

Result<MovePlan> plan_moves(const std::vector<TopicInfo>& topics, const std::vector<Broker>& brokers,
                            const MoveWish& wish, const LoadSamples* samples) {
  TRY(check_brokers(brokers, wish.to));  // one to be left may be gone already
  return MovePlanner(wish, samples).plan(topics, brokers);
}

std::vector<ReassignmentWish> wishes_of(std::span<const Move> moves) {
  std::vector<ReassignmentWish> wishes;
  wishes.reserve(moves.size());
  for (const Move& move : moves) wishes.push_back({move.topic, move.partition, move.replicas});
  return wishes;
}

std::vector<Error> check_moves(std::span<const ReassignmentWish> moves, const std::vector<TopicInfo>& topics,
                               const std::set<int32_t>& registered, const std::set<int32_t>& cordoned) {
  std::vector<Error> errors;
  for (const auto& [topic, index, replicas] : moves) {
    const auto refuse = [&, &topic = topic, index = index](ErrorCode code, const std::string& why) {
      errors.push_back(answer_error(fmt::format("{}-{}", topic, index), std::to_underlying(code), why));
    };
    const PartitionInfo* partition = find_partition(topics, topic, index);
    if (!partition) refuse(ErrorCode::kUnknownTopicOrPartition, "there is no such partition");
    if (!partition || !replicas) continue;
    for (const int32_t id : *replicas) {
      if (!registered.contains(id))
        refuse(ErrorCode::kInvalidReplicaAssignment, fmt::format("broker {} is not registered", id));
      else if (cordoned.contains(id) && std::ranges::count(partition->replicas, id) == 0)
        refuse(ErrorCode::kInvalidReplicaAssignment, fmt::format("broker {} is cordoned", id));
    }
  }
  return errors;
}

std::vector<std::string> losses_of_replicas(std::span<const ReassignmentWish> moves,
                                            const std::vector<TopicInfo>& targets) {
  std::map<std::string_view, std::pair<size_t, size_t>> factors;
  for (const auto& [topic, index, replicas] : moves) {
    const PartitionInfo* partition = find_partition(targets, topic, index);
    if (partition && replicas && replicas->size() < partition->replicas.size())
      factors.try_emplace(topic, partition->replicas.size(), replicas->size());
  }
  std::vector<std::string> losses;
  losses.reserve(factors.size());
  for (const auto& [topic, factor] : factors)
    losses.push_back(fmt::format("topic {} goes from {} replicas to {}", topic, factor.first, factor.second));
  return losses;
}

}  // namespace moldau::client
