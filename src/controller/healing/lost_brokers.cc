// Replaces the replicas of lost brokers, first in the partitions with the smallest ISR.
#include <fmt/format.h>

#include <algorithm>

#include "base/planted_bug.h"
#include "controller/healing/pass.h"

namespace moldau::healing {
namespace {

// The partitions whose target still has a lost broker.
std::vector<std::pair<size_t, TopicPartition>> by_urgency(const Pass& pass) {
  std::vector<std::pair<size_t, TopicPartition>> found;
  for (const auto& [id, broker] : pass.survey.brokers()) {
    if (!broker.lost) continue;
    const BrokerId lost(id);
    for (const TopicPartition& which : pass.view.index.carried_by(lost)) {
      const PartitionRegistration& p = pass.partition(which);
      if (is_planted(PlantedBug::kHealsOnlyIsrMembers) && !p.isr.contains(lost)) continue;
      if (p.replicas.contains(lost) && !p.removing_replicas.contains(lost) &&
          !p.adding_replicas.contains(lost))
        found.emplace_back(p.isr.size(), which);
    }
  }
  std::ranges::sort(found);
  found.erase(std::unique(found.begin(), found.end()), found.end());
  // Those whose move got stuck come last, or they could keep all slots.
  std::ranges::stable_partition(found, [&stuck = pass.memory.stuck_at](const auto& entry) {
    const auto at = stuck.lower_bound({entry.second, BrokerId(0)});
    return at == stuck.end() || at->first.first != entry.second;
  });
  return found;
}

// All lost replicas are replaced in one move: a quorum topic's reassignment completes only with k replicas in sync.
std::optional<Move> replacement(const Pass& pass, const TopicPartition& which) {
  const Survey& survey = pass.survey;
  const ReplicaList& replicas = pass.partition(which).replicas;
  const auto running = pass.journal.moves.find(which);
  Move move = running != pass.journal.moves.end()
                  ? running->second
                  : Move{Reason::kLostBroker, replicas.to_vector(), replicas.to_vector()};
  bool found = false;
  for (size_t place = 0; place < move.target.size(); ++place) {
    if (move.target[place] != move.original[place] || !survey.broker(move.original[place]).lost) continue;
    const auto chosen = survey.choose(which, move.target, place, [&](int32_t id) -> std::optional<int> {
      if (!survey.broker(id).accepts || replicas.contains(BrokerId(id))) return std::nullopt;
      const Space space = survey.space_with(id, which);
      if (space > Space::kFilling) return std::nullopt;
      const bool was_stuck = pass.memory.stuck_at.contains({which, BrokerId(id)});
      return (was_stuck ? 4 : 0) + (space == Space::kFilling ? 2 : 0) +
             (survey.shares_rack(move.target, place, id) ? 1 : 0);
    });
    if (!chosen) break;
    move.target[place] = *chosen;
    found = true;
  }
  move.reason = Reason::kLostBroker;
  return found ? std::optional(std::move(move)) : std::nullopt;
}

void preempt(Pass& pass, const TopicPartition& which, const Move& move) {
  if (move.reason == Reason::kLostBroker) return;
  for (size_t place = 0; place < move.target.size(); ++place)
    pass.revert(which, place, "the replicas of a lost broker come first");
}

bool make_slot(Pass& pass) {
  for (const auto& [which, move] : std::map(pass.journal.moves)) {
    if (pass.has_free_slot()) break;
    preempt(pass, which, move);
  }
  return pass.has_free_slot();
}

}  // namespace

void replace_lost_brokers(Pass& pass) {
  constexpr std::string_view kNoSlot = "auto.heal.max.moves is reached";
  std::map<std::string_view, int64_t> waiting;  // partitions by cause
  for (const auto& [in_sync, which] : by_urgency(pass)) {
    const bool running = pass.journal.moves.contains(which);
    if (running) preempt(pass, which, Move(pass.journal.moves.at(which)));
    std::string_view why = pass.obstacle(which);
    if (why.empty() && running && pass.journal.moves.at(which).reason == Reason::kGrowth)
      why = "it is gaining a replica";
    if (why.empty() && !running && waiting.contains(kNoSlot)) why = kNoSlot;
    if (!why.empty())
      ++waiting[why];
    else if (const auto move = replacement(pass, which); !move)
      ++waiting["no other broker is available and has enough disk space"];
    else if (running || make_slot(pass))
      pass.start(which, *move);
    else
      ++waiting[kNoSlot];
  }
  for (const auto& [why, count] : waiting)
    pass.wait_for(fmt::format("{} partition(s) still have a replica on a lost broker: {}", count, why));
}

}  // namespace moldau::healing
