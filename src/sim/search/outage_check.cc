#include "sim/search/outage_check.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::sim {
namespace {

size_t common_prefix(const std::string& a, const std::string& b) {
  return static_cast<size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

BrokerId broker_at(size_t index) {
  return BrokerId(static_cast<int32_t>(index + 1));
}

}  // namespace

std::string OutageCheck::violation(const SearchState& state) {
  std::string key = std::to_string(state.controller) + '|' + state.committed;
  for (const SearchBroker& broker : state.brokers) key.append(broker.crashed ? "!" : "|").append(broker.log);
  if (!checked_.insert(std::move(key)).second) return {};
  Outage outage{.controller = controller_.without_reports(state.controller), .committed = state.committed};
  for (const SearchBroker& broker : state.brokers) {
    outage.logs.push_back(broker.log);
    outage.down.push_back(false);
    outage.crashed.push_back(broker.crashed);
  }
  return take_down_next(outage);
}

std::string OutageCheck::take_down_next(const Outage& outage) {
  if (!seen_.insert(outage).second) return {};
  std::string found;
  if (std::ranges::count(outage.down, false) == 0) {
    found = recover(outage, kNoBroker);
    for (size_t i = 0; found.empty() && i < outage.logs.size(); ++i) found = recover(outage, broker_at(i));
  }
  for (size_t i = 0; found.empty() && i < outage.logs.size(); ++i) {
    if (outage.down[i]) continue;
    Outage next = outage;
    next.down[i] = true;
    next.crashed[i] = false;
    next.controller = controller_.fence(outage.controller, broker_at(i));
    if (!outage.crashed[i]) found = take_down_next(next);
    next.controller = controller_.register_after_crash(outage.controller, broker_at(i));
    for (size_t kept = 0; found.empty() && kept <= outage.logs[i].size(); ++kept) {
      next.logs[i] = outage.logs[i].substr(0, kept);
      found = take_down_next(next);
    }
  }
  return found;
}

std::string OutageCheck::recover(const Outage& outage, BrokerId absent) {
  SearchController::Id state = outage.controller;
  const PartitionRegistration& before = controller_.partition(state);
  std::map<BrokerId, std::string> returned;
  size_t members_have = 0;
  for (size_t i = 0; i < outage.logs.size(); ++i) {
    if (broker_at(i) == absent) continue;
    state = controller_.unfence(state, broker_at(i));
    returned[broker_at(i)] = outage.logs[i];
    if (before.is_member(broker_at(i)))
      members_have = std::max(members_have, common_prefix(outage.logs[i], outage.committed));
  }
  const PartitionRegistration& after =
      controller_.partition(controller_.elect_among(state, returned, absent != kNoBroker));
  const auto broken = [&](std::string_view invariant) {
    return fmt::format("{}: broker {} leads after an outage with the logs [{}], [{}] committed, {} absent",
                       invariant, after.leader.value, fmt::join(outage.logs, "|"), outage.committed,
                       absent.value);
  };
  if (!after.has_leader()) return broken("recovers");
  const std::string& winner = returned.at(after.leader);
  const size_t kept = common_prefix(winner, outage.committed);
  if (after.recovery_state == LeaderRecoveryState::kRecovered)
    return kept < outage.committed.size() ? broken("clean") : "";
  for (const auto& [id, log] : returned) {
    const size_t has = common_prefix(log, outage.committed);
    decisive_ += has < kept;
    // The logs diverge, and no member is left to show that the earlier epoch was the committed one.
    const bool undecidable =
        has > kept && winner.size() > kept && winner.back() > log.back() && members_have <= kept;
    if (has > kept && !undecidable) return broken("best log");
  }
  return {};
}

}  // namespace moldau::sim
