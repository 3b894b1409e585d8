// One state of quorum_search.h. A log is a string with the leader epoch of each record.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "sim/search/search_controller.h"

namespace moldau::sim {

struct SearchBroker {
  std::string log;
  bool crashed = false;                          // and not registered again
  std::optional<SearchController::Id> metadata;  // what it has applied since its start
  LeaderEpoch leader_epoch{-1};                  // in that metadata
  std::optional<Leader> leader;
  std::optional<IsrChange> request;  // on its way to the controller
  BrokerEpoch request_epoch{0};
  std::optional<IsrAnswer> response;  // on its way back
};

struct SearchState {
  SearchController::Id controller = 0;
  std::vector<SearchBroker> brokers;  // broker n is at n - 1
  std::string committed;
  int records = 0, fencings = 0, crashes = 0;  // so far

  // Equal for states with equal futures.
  std::string key() const;
  // The first invariant that doesn't hold; empty if all do.
  std::string violation(const PartitionRegistration& partition) const;
};

}  // namespace moldau::sim
