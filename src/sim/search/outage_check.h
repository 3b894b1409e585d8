// What follows if all brokers go down in a state of quorum_search.h. Each one keeps its log or loses any suffix of it, they
// go in any order, and all or all but one return. With one absent, an operator requests the election.
//
// Invariants
//   best log   the new leader has as many committed records as any replica that returned
//   clean      after a clean election it has all of them
//   recovers   there is a new leader
#pragma once
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

#include "sim/search/search_state.h"

namespace moldau::sim {

class OutageCheck {
 public:
  explicit OutageCheck(SearchController& controller) : controller_(controller) {}

  // Empty if the invariants hold in every outage.
  std::string violation(const SearchState& state);
  // Unclean elections in which the replicas had different numbers of committed records.
  int64_t decisive_elections() const { return decisive_; }

 private:
  struct Outage {
    SearchController::Id controller = 0;
    std::vector<std::string> logs;
    std::string committed;
    std::vector<bool> down, crashed;  // crashed: before the outage, and not registered since

    auto operator<=>(const Outage&) const = default;
  };

  std::string take_down_next(const Outage& outage);
  std::string recover(const Outage& outage, BrokerId absent);

  SearchController& controller_;
  std::unordered_set<std::string> checked_;  // most states differ only in what an outage erases
  std::set<Outage> seen_;
  int64_t decisive_ = 0;
};

}  // namespace moldau::sim
