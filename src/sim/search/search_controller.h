// SearchController: the real controller's planners over one partition, for quorum_search.h. Equal states share an id, and
// every transition is planned only once.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "controller/state/controller_view.h"
#include "controller/state/log_end_reports.h"
#include "replication/leader.h"

namespace moldau::sim {

// What a broker reports. A log is a string with the leader epoch of each record.
struct SearchLog {
  std::string records;
  size_t high_watermark = 0;
  size_t uncommitted = 0;
};

class SearchController {
 public:
  using Id = uint32_t;

  // State 0: brokers 1 to `replicas` are active in broker epoch 0, all are in the ISR, and broker 1 leads.
  // With k = 0 the topic has min.insync.replicas=2 instead.
  SearchController(int replicas, int k, int8_t slack);

  const PartitionRegistration& partition(Id id) const;
  BrokerStanding standing(Id id, BrokerId broker) const;
  // The first state with the same metadata, whatever has been reported.
  Id metadata_of(Id id) const { return states_[id].metadata; }

  Id fence(Id from, BrokerId broker);
  Id unfence(Id from, BrokerId broker);
  Id register_after_crash(Id from, BrokerId broker, bool claims_clean_stop = false);
  Id report(Id from, BrokerId broker, LeaderEpoch epoch, const SearchLog& log);
  // The report, and the deposition that follows it.
  Id report_conflict(Id from, BrokerId sender, LeaderEpoch epoch, BrokerId replica);
  Id elect(Id from);
  // As after a controller failover.
  Id without_reports(Id from);
  // These brokers report their logs, and an election is tried; by ElectLeaders if `requested`.
  Id elect_among(Id from, const std::map<BrokerId, std::string>& logs, bool requested);
  std::pair<Id, IsrAnswer> alter(Id from, IsrMember sender, const IsrChange& change);

 private:
  struct State {
    std::shared_ptr<const ClusterImage> image;
    LogEndReports reports;
    Id metadata = 0;
  };
  using Outcome = std::pair<Id, IsrAnswer>;

  template <class PlanIt>
  const Outcome& remembered(Id from, const std::string& input, PlanIt&& plan_it);
  Id intern(State state, const RecordBuffer& records);

  int replicas_;
  ControllerOptions options_;
  Offset next_offset_{0};
  std::deque<State> states_;
  std::map<std::string, Id> by_state_, by_metadata_;
  std::map<std::pair<Id, std::string>, Outcome> outcomes_;
};

// Equal for equal proposals, whatever their numbers are.
std::string key_of(const IsrChange& change);

}  // namespace moldau::sim
