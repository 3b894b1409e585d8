// Changes of the voters (KIP-853, KIP-1186). Owner: the control lane.
//
//   add:     request ──► ApiVersions to the new voter ──► VotersRecord ──► committed ──► response
//   remove:  request ──► VotersRecord ──► committed ──► response; a leader that was removed resigns
#pragma once
#include <functional>
#include <memory>
#include <optional>

#include "raft/driver/raft_log.h"
#include "raft/voter_changes.h"

namespace moldau {

// The leader's side: makes one change at a time. RaftDriver's header describes the requests.
class VoterChanger {
 public:
  using Done = std::function<void(Status)>;

  VoterChanger(RaftCore& core, RaftLog& log) : core_(core), log_(log) {}

  void add_voter(const VoterNode& voter, bool ack_when_committed, Done done);
  void remove_voter(const ReplicaKey& voter, Done done);
  void update_voter(LeaderEpoch epoch, const VoterNode& voter, Done done);
  Status raise_kraft_version(int16_t version, bool write);

  void on_leader_change();
  // The voters for a new epoch's first batch; usually none.
  VoterHistory::InForce voters_to_write() const;
  // After each input. Returns when it has to run again.
  Instant poll();

 private:
  struct Change {
    LeaderEpoch epoch;
    uint64_t number;
    std::optional<Offset> at;  // of its record; none while the new voter's ApiVersions response is awaited
    Instant deadline;
    Done done;  // null once it was called
  };

  VoterChangeView change_view() const;
  Status check_leads() const;
  Status check_names(const VoterNode& voter) const;
  void begin_change(Done done);
  void end_change(const Status& outcome);
  void append_voters(const VoterSet& voters);
  void ask_new_voter(const VoterNode& voter, bool ack_when_committed);
  void continue_adding(const VoterNode& voter, bool ack_when_committed, const Status& answered);
  void check_change();
  void resign_if_removed();

  RaftCore& core_;
  RaftLog& log_;
  VoterSet reported_voters_;  // what the voters of a static quorum have reported to this leader
  std::optional<Change> change_;
  uint64_t change_number_ = 0;
  std::unique_ptr<ports::Peer> new_voter_peer_;
};

// The follower's side: reports this node's endpoints and versions to the leader, and joins the voters if so configured.
class VoterReporter {
 public:
  VoterReporter(RaftCore& core, const RaftLog& log) : core_(core), log_(log) {}

  // After each input. Returns when it has to run again.
  Instant poll();

 private:
  enum class Report : uint8_t { kNone, kUpdate, kAdd, kRemoveFormer };

  Report report() const;
  void report_if_due();
  template <class Request>
  void send_report(ports::Kept<Request> request);

  RaftCore& core_;
  const RaftLog& log_;
  std::unique_ptr<ports::Peer> report_peer_;
  std::optional<Instant> report_at_;  // none: there is nothing to report
  bool reporting_ = false;
  EpochLeader reported_to_;
  std::optional<EpochLeader> first_sent_to_;  // the leader that got an update without delay
};

}  // namespace moldau
