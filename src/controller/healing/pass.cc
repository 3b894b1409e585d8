#include "controller/healing/pass.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"

namespace moldau::healing {

Pass::Pass(const ControllerView& cluster, Memory& term_memory, Instant now)
    : view(cluster),
      memory(term_memory),
      settings(view.image),
      deadlines(now),
      journal(Journal::read(view.image)),
      survey(view, settings, journal, memory, deadlines),
      changes_(view, plan.records, plan.refused) {}

bool Pass::is_excluded(const TopicPartition& which) const {
  return !settings.excluded_topics.empty() &&
         settings.excluded_topics.contains(view.image.topic(which.topic_id)->name);
}

std::string_view Pass::obstacle(const TopicPartition& which) const {
  const PartitionRegistration& p = partition(which);
  if (is_excluded(which)) return "the topic is in auto.heal.excluded.topics";
  if (!p.has_leader()) return "there is no leader to copy from";
  if (changed_.contains(which)) return "the move was just changed";
  if (p.is_reassigning() && !journal.moves.contains(which)) return "a user's reassignment is running";
  if (memory.held_since.contains(which)) return "a move was cancelled less than auto.heal.delay.ms ago";
  if (view.index.with_placeholders().contains(which)) return "placeholder replicas are filled first";
  return {};
}

// A move without a leader copies nothing and may last for ever, so it must not keep other partitions waiting.
bool Pass::has_free_slot() const {
  const auto copying = std::ranges::count_if(
      journal.moves, [&](const auto& entry) { return partition(entry.first).has_leader(); });
  return std::cmp_less(copying, settings.max_moves);
}

void Pass::start(const TopicPartition& which, const Move& move) {
  ASSERT(journal.moves.contains(which) || move.reason == Reason::kGrowth || has_free_slot(),
         "H5: healing exceeds auto.heal.max.moves");
  if (assign(which, move)) log(which, "started a move: " + move.describe());
}

void Pass::revert(TopicPartition which, size_t place, std::string_view why) {
  if (changed_.contains(which)) return;
  Move move = journal.moves.at(which);
  const int32_t dropped = std::exchange(move.target[place], move.original[place]);
  const PartitionRegistration& p = partition(which);
  if (dropped == move.original[place] || !p.has_leader() || p.is_member(BrokerId(dropped))) return;
  if (!assign(which, move)) return;
  log(which, fmt::format("cancelled the move to broker {}: {}", dropped, why));
  if (move.target != move.original) return;
  journal.moves.erase(which);
  ++plan.response.status.cancelled;
}

bool Pass::assign(const TopicPartition& which, const Move& move) {
  const TopicImage& topic = *view.image.topic(which.topic_id);
  const PartitionRegistration& p = partition(which);
  const auto running = journal.moves.find(which);
  ASSERT(p.has_leader(), "H1: healing changes a partition without a leader");
  ASSERT(p.is_reassigning() == (running != journal.moves.end()), "H4: healing changes a user's reassignment");
  PartitionTarget target = changes_.target(topic, which.partition, p);
  if (!target.acceptable(p.leader)) return false;  // the change would be an election too
  target.assignment = move.assignment();
  for (const int32_t id : p.replicas.raw()) {
    if (target.assignment->replicas.contains(BrokerId(id))) continue;
    ASSERT(p.adding_replicas.contains(BrokerId(id)), "H2: healing drops an original replica");
    ASSERT(!p.is_member(BrokerId(id)), "H3: healing drops a replica that may lead");
  }
  if (changes_.apply(topic, target) != PartitionChanges::Outcome::kChanged) return false;
  changed_.insert(which);
  survey.note_target(which, p.is_reassigning() ? running->second.target : move.original, move.target);
  journal.moves[which] = move;
  return true;
}

void Pass::log(const TopicPartition& which, std::string_view text) {
  plan.response.lines.push_back(
      fmt::format("{}-{}: healing {}", view.image.topic(which.topic_id)->name, which.partition.value, text));
}

}  // namespace moldau::healing
