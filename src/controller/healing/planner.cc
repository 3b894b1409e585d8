#include "controller/healing/planner.h"

#include <fmt/format.h>

#include "controller/healing/pass.h"
#include "controller/healing/throttles.h"

namespace moldau::healing {
namespace {

void note_brokers(Pass& pass) {
  Journal& journal = pass.journal;
  const bool was_started = std::exchange(journal.started, pass.settings.enabled);
  journal.lost.clear();
  if (!pass.settings.enabled) return journal.established.clear();
  for (const auto& [id, broker] : pass.survey.brokers()) {
    if (!broker.has_replicas) continue;
    if (!was_started) journal.established.insert(id);
    if (!broker.lost) continue;
    journal.lost[id] = broker.epoch;
    pass.plan.response.status.lost_replicas += std::ssize(pass.view.index.carried_by(BrokerId(id)));
  }
  // A user who takes replicas from a running broker does not want it filled.
  for (const TopicPartition& which : pass.survey.user_moves())
    for (const int32_t id : pass.partition(which).removing_replicas.raw())
      if (pass.view.image.is_active(BrokerId(id))) journal.established.insert(id);
  std::erase_if(journal.established, [&](int32_t id) { return !pass.view.image.broker(BrokerId(id)); });
}

// Many brokers that are down together suggest a failed zone or network, and the others may not hold their data.
std::string why_paused(Pass& pass) {
  std::vector<int32_t> down;
  for (const auto& [id, broker] : pass.survey.brokers())
    if (broker.down && broker.has_replicas && !broker.excluded) down.push_back(id);
  Memory& memory = pass.memory;
  const bool too_many = down.size() > pass.settings.max_down_brokers;
  if (std::exchange(memory.too_many_down, too_many) && !too_many) memory.recovered_at = pass.deadlines.now();
  if (too_many)
    return fmt::format(
        "{} broker(s) are down ({}), more than auto.heal.max.down.brokers={}. Start them, or raise that key",
        down.size(), fmt::join(down, ", "), pass.settings.max_down_brokers);
  if (!down.empty() && memory.recovered_at &&
      !pass.deadlines.has_passed(*memory.recovered_at + pass.settings.settle_time()))
    return "too many brokers were down a moment ago, and more may be about to return";
  return {};
}

// Moves for racks and new brokers can wait for the end of a rolling restart, or of a user's own plan.
bool is_calm(Pass& pass) {
  std::vector<int32_t> absent, recent;
  for (const auto& [id, broker] : pass.survey.brokers()) {
    if (broker.excluded || broker.lost) continue;
    if (broker.down && broker.has_replicas) absent.push_back(id);
    if (!broker.down && !broker.settled) recent.push_back(id);
  }
  const size_t user_moves = pass.survey.user_moves().size();
  if (!absent.empty())
    pass.wait_for(fmt::format("broker(s) {} are down, but not yet for auto.heal.delay.ms={}",
                              fmt::join(absent, ", "), to_ms(pass.settings.delay)));
  if (!recent.empty())
    pass.wait_for(fmt::format("broker(s) {} have been up for less than {} ms under this controller",
                              fmt::join(recent, ", "), to_ms(pass.settings.settle_time())));
  if (user_moves > 0) pass.wait_for(fmt::format("{} reassignment(s) by users are running", user_moves));
  return absent.empty() && recent.empty() && user_moves == 0;
}

void start_moves(Pass& pass) {
  if (std::string why = why_paused(pass); !why.empty()) {
    pass.plan.response.status.paused = true;
    return pass.wait_for(std::move(why));
  }
  // A new controller takes all unfenced brokers for alive, and knows no disks.
  const Duration first_heartbeats = std::min(pass.view.options.session_timeout, pass.settings.delay);
  if (!pass.deadlines.has_passed(pass.memory.term_start + first_heartbeats))
    return pass.wait_for("this controller is new, and collects the heartbeats of the brokers");
  replace_lost_brokers(pass);
  relieve_disks(pass);
  if (!is_calm(pass)) return;
  spread_over_racks(pass);
  fill_new_brokers(pass);
  if (pass.settings.balances) even_out_sizes(pass);
}

}  // namespace

Plan<Outcome> plan_pass(const ControllerView& view, Memory& memory, Instant now) {
  Pass pass(view, memory, now);
  review_moves(pass);
  note_brokers(pass);
  if (pass.settings.enabled) start_moves(pass);
  grow_topics(pass);
  plan_throttles(view.image, pass.settings.throttle_rate, pass.survey.user_moves(), pass.journal,
                 pass.plan.records);
  pass.journal.write_changes(view.image, pass.plan.records);
  Outcome& outcome = pass.plan.response;
  outcome.status.enabled = pass.settings.enabled;
  for (const auto& [which, move] : pass.journal.moves) outcome.status.moves[which] = move.describe();
  outcome.next_deadline = pass.deadlines.next();
  return std::move(pass.plan);
}

}  // namespace moldau::healing
