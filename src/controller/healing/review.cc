// Forgets the moves that have ended, and cancels those that cannot end or have lost their reason.
#include "controller/healing/pass.h"
#include "controller/healing/progress.h"

namespace moldau::healing {
namespace {

// A new copy can be larger than the old one until it is compacted, so the same partition could move back and forth for ever.
void rest_longer(Pass& pass, const TopicPartition& which) {
  constexpr int64_t kGrowth = 4, kMaxSettleTimes = 1024;
  Memory::Rest& rest = pass.memory.size_rests[which];
  rest.settle_times = std::min(rest.settle_times * kGrowth, kMaxSettleTimes);
  rest.until = pass.deadlines.now() + (rest.settle_times * pass.settings.settle_time());
}

void note_end(Pass& pass, const TopicPartition& which, const Move& move, const PartitionRegistration& p) {
  if (p.is_reassigning() || p.replicas != move.result()) {
    ++pass.plan.response.status.cancelled;
    pass.memory.held_since[which] = pass.deadlines.now();
    return pass.log(which, "gave up its move, because a user cancelled or replaced it");
  }
  ++pass.plan.response.status.completed;
  pass.log(which, "completed a move: " + move.describe());
  if (move.reason == Reason::kUnevenSize) rest_longer(pass, which);
  for (const int32_t id : move.original) {
    if (id == kNoReplica || p.replicas.contains(BrokerId(id))) continue;
    pass.memory.relieved_at[id] = pass.deadlines.now();
    if (move.reason == Reason::kLostBroker) pass.journal.established.erase(id);  // it is new if it returns
  }
}

void review_replacement(Pass& pass, const TopicPartition& which, const Move& move, size_t place) {
  const PartitionRegistration& p = pass.partition(which);
  const BrokerId from(move.original[place]), to(move.target[place]);
  const SurveyedBroker& target = pass.survey.broker(to.value);
  const bool replaces_lost = move.reason == Reason::kLostBroker;
  const bool grows = move.reason == Reason::kGrowth;
  if (!pass.settings.enabled && !grows) return pass.revert(which, place, "auto.heal.enable is false");
  if (target.excluded || (!grows && pass.survey.broker(from.value).excluded) || pass.is_excluded(which))
    return pass.revert(which, place, "the topic or one of the two brokers is excluded");
  if (target.cordoned) return pass.revert(which, place, "that broker is cordoned");
  if (target.down && target.settled) return pass.revert(which, place, "that broker is down");
  if (replaces_lost && p.isr.contains(from))
    return pass.revert(which, place, "the lost broker is in sync again");
  if (!p.is_member(to) && is_stuck(pass, which, to)) {
    pass.memory.stuck_at[{which, to}] = pass.deadlines.now();
    if (!replaces_lost) pass.memory.held_since[which] = pass.deadlines.now();
    return pass.revert(which, place, "its replica makes no progress");
  }
  if (target.down) return;
  if (pass.view.is_degraded(to) &&
      pass.deadlines.has_passed(pass.view.degraded->find(to)->since + pass.settings.settle_time()) &&
      !pass.view.degraded->find(to)->is_held)
    return pass.revert(which, place, "that broker is degraded");
  if (pass.survey.space(to.value) >= (replaces_lost || grows ? Space::kFull : Space::kFilling) ||
      !pass.view.image.broker(to)->has_online_dir(p.directory_of(to))) {
    pass.revert(which, place, "its disk is too full or has failed");
    // The cancellation frees the space, and the same broker would be chosen again.
    if (!pass.journal.moves.contains(which)) pass.memory.held_since[which] = pass.deadlines.now();
  }
}

}  // namespace

void review_moves(Pass& pass) {
  for (const auto& [which, move] : std::map(pass.journal.moves)) {
    const PartitionRegistration* p = pass.view.image.partition(which);
    if (!p || !move.is_running(*p)) {
      if (p) note_end(pass, which, move, *p);
      pass.journal.moves.erase(which);
      continue;
    }
    for (size_t place = 0; place < move.target.size(); ++place)
      if (move.target[place] != move.original[place]) review_replacement(pass, which, move, place);
  }
  std::erase_if(pass.memory.held_since, [&](const auto& entry) {
    return pass.deadlines.has_passed(entry.second + pass.settings.delay);
  });
  std::erase_if(pass.memory.stuck_at, [&](const auto& entry) {
    return pass.deadlines.has_passed(entry.second + pass.settings.delay);
  });
  std::erase_if(pass.memory.progress, [&](const auto& entry) {
    const auto move = pass.journal.moves.find(entry.first.first);
    return move == pass.journal.moves.end() ||
           std::ranges::count(move->second.target, entry.first.second.value) == 0;
  });
  std::erase_if(pass.memory.size_rests,
                [&](const auto& entry) { return !pass.view.image.partition(entry.first); });
  std::erase_if(pass.memory.relieved_at, [&](const auto& entry) {
    return pass.deadlines.has_passed(entry.second + pass.settings.settle_time());
  });
}

}  // namespace moldau::healing
