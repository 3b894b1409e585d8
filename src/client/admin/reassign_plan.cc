#include "client/admin/reassign_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "client/json_input.h"
#include "metadata/balance/balance.h"
#include "metadata/balance/broker_loads.h"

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

class ChosenTopics {
 public:
  explicit ChosenTopics(const MoveWish& wish) : names_(wish.topics.begin(), wish.topics.end()) {}
  bool contains(const TopicInfo& topic) const { return names_.empty() || names_.contains(topic.name); }

 private:
  std::set<std::string_view> names_;
};

class Planner {
 public:
  Planner(const std::vector<TopicInfo>& topics, const std::vector<Broker>& brokers, const MoveWish& wish)
      : wish_(wish) {
    for (const Broker& broker : brokers) {
      racks_[broker.id.value] = broker.rack;
      if (may_use(wish, broker.id.value)) load_.add_broker(broker.id.value);
    }
    for (const TopicInfo& topic : topics)
      for (const PartitionInfo& p : topic.partitions) load_.count(p.replicas, 1);
  }

  Result<std::optional<Move>> plan(const std::string& topic, const PartitionInfo& p) {
    const size_t factor =
        static_cast<size_t>(wish_.replication_factor.value_or(static_cast<int32_t>(p.replicas.size())));
    std::vector<int32_t> target = p.replicas;
    if (target.size() > factor) shrink(target, factor);
    load_.count(p.replicas, -1);
    for (size_t place = 0; place < factor; ++place) {
      if (place < target.size() && !must_leave(target[place])) continue;
      if (place == target.size()) target.push_back(kNobody);
      target[place] = kNobody;
      const auto chosen =
          load_.choose(target, place, [&](int32_t id) { return has_rack(target, racks_.at(id)) ? 1 : 0; });
      if (!chosen)
        return fail(ErrorCode::kInvalidReplicationFactor,
                    fmt::format("{}-{}: {} replicas need as many brokers, but only {} can be used", topic,
                                p.index, factor, load_.size()));
      target[place] = *chosen;
    }
    load_.count(target, 1);
    if (target == p.replicas) return std::nullopt;
    return Move{topic, p.index, std::move(target)};
  }

 private:
  static constexpr int32_t kNobody = -1000;

  bool must_leave(int32_t id) const {
    return wish_.from.contains(id) || (wish_.from.empty() && !wish_.to.empty() && !wish_.to.contains(id));
  }
  // Those to be left first, then placeholders and fenced brokers, then the last ones.
  void shrink(std::vector<int32_t>& target, size_t factor) const {
    for (size_t i = target.size(); i-- > 0 && target.size() > factor;)
      if (must_leave(target[i])) target.erase(target.begin() + static_cast<std::ptrdiff_t>(i));
    for (size_t i = target.size(); i-- > 0 && target.size() > factor;)
      if (!racks_.contains(target[i])) target.erase(target.begin() + static_cast<std::ptrdiff_t>(i));
    target.resize(std::min(target.size(), factor));
  }
  bool has_rack(const std::vector<int32_t>& replicas, const std::optional<std::string>& rack) const {
    return std::ranges::any_of(replicas, [&](int32_t id) {
      const auto at = racks_.find(id);
      return at != racks_.end() && !must_leave(id) && at->second == rack;
    });
  }

  const MoveWish& wish_;
  std::map<int32_t, std::optional<std::string>> racks_;
  BrokerLoads load_;  // of those that may be used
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

Result<std::vector<Move>> plan_moves(const std::vector<TopicInfo>& topics, const std::vector<Broker>& brokers,
                                     const MoveWish& wish) {
  TRY(check_brokers(brokers, wish.to));  // one to be left may be gone already
  Planner planner(topics, brokers, wish);
  const ChosenTopics chosen(wish);
  std::vector<Move> moves;
  for (const TopicInfo& topic : topics) {
    if (!chosen.contains(topic)) continue;
    for (const PartitionInfo& partition : topic.partitions) {
      TRY_ASSIGN(auto move, planner.plan(topic.name, partition));
      if (move) moves.push_back(std::move(*move));
    }
  }
  return moves;
}

Result<BalancedPlan> plan_balanced_moves(const std::vector<TopicInfo>& topics,
                                         const std::vector<Broker>& brokers, const MoveWish& wish) {
  TRY_ASSIGN(const auto required, plan_moves(topics, brokers, wish));
  BrokerRacks racks;
  for (const Broker& broker : brokers)
    if (may_use(wish, broker.id.value)) racks[broker.id.value] = broker.rack.value_or("");
  std::vector<const PartitionInfo*> current;
  std::vector<BalancedPartition> partitions;
  const ChosenTopics chosen(wish);
  auto next = required.begin();  // in the same order
  for (size_t t = 0; t < topics.size(); ++t) {
    if (!chosen.contains(topics[t])) continue;
    for (const PartitionInfo& p : topics[t].partitions) {
      const bool moves =
          next != required.end() && next->topic == topics[t].name && next->partition == p.index;
      current.push_back(&p);
      partitions.push_back({t, moves ? (next++)->replicas : p.replicas});
    }
  }
  partitions = balance(std::move(partitions), racks);
  BalancedPlan plan;
  for (size_t i = 0; i < partitions.size(); ++i) {
    plan.pinned += is_pinned(partitions[i], racks);
    if (partitions[i].replicas != current[i]->replicas)
      plan.moves.push_back({topics[partitions[i].topic].name, current[i]->index, partitions[i].replicas});
  }
  return plan;
}

}  // namespace moldau::client
