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

  // ---- only in a search with a bad replica
  size_t high_watermark = 0;  // as far as it knows; of a leader, when it began to lead
  size_t led_from = 0;
  size_t uncommitted = 0;         // of the last leader
  bool bad = false;               // it has restarted with any prefix of its log, and any high watermark
  bool untouched = false;         // it has restarted, and has neither fetched nor appended nor yielded
  BrokerId conflict = kNoBroker;  // the replica that it reports in this leader epoch
};

struct SearchState {
  SearchController::Id controller = 0;
  std::vector<SearchBroker> brokers;  // broker n is at n - 1
  std::string committed;
  int records = 0, fencings = 0, crashes = 0;  // so far

  // The last election found no intact replica with all committed records among the active brokers.
  bool holders_absent = false;
  bool rescued = false;  // a complete leader has followed such an election

  bool has_bad_broker() const;
  // Equal for states with equal futures.
  std::string key() const;
  // The first invariant that doesn't hold; empty if all do.
  std::string violation(const PartitionRegistration& partition) const;
  // A leader has committed other records in the place of committed ones.
  bool has_second_history() const;
};

}  // namespace moldau::sim
