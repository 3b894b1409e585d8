// Quorum: this node's part in the quorum: its epoch, its role, whom it votes for, whom it follows, how far the log is
// committed. (KIP-595, KIP-996) Pure: no clock, no I/O. Owner: the control lane; raft/driver performs the output.
//
//   from                      to            when
//   (start)                   Resigned      it led before it stopped: it must not lead in that epoch again
//   (start)                   Unattached    it knows no leader it could reach
//   (start)                   Follower      it followed one, and knows where that one is
//   Unattached, Resigned      Prospective   its election time is up, and it is a voter
//   Follower                  Prospective   the leader hasn't answered for the fetch timeout, or refuses connections; of a voter
//   Prospective               Candidate     a majority would vote for it
//   Prospective               Follower      they wouldn't, or the time is up: back to the leader that it knows of ...
//   Prospective               Unattached    ... or to none
//   Candidate                 Leader        a majority voted for it
//   Candidate                 Prospective   refused, after a pause; or the time is up
//   Leader                    Resigned      no majority follows any more; it couldn't write; it stops; it is a voter no longer
//   Resigned                  Unattached    its election time is up, and it isn't a voter, or holds back (R7)
//   any                       Unattached    somebody is in a later epoch
//   any but Leader, Resigned  Follower      somebody says who leads in this epoch, or in a later one
//   An observer (no voter, nor leaving) is Unattached or Follower, ever.
//
// Invariants
//   R1  the epoch never falls, across restarts too; nobody leads in an epoch that an earlier incarnation has used
//   R2  Output::persist is durable before anything else of the output is done: records, requests, answers
//   R5  a node votes for one replica in an epoch at most, across restarts too
//   R6  nobody starts an election, which would depose a leader, before a majority has said that it would vote for it
//   R7  a voter that was never formatted, or lost its log, neither stands nor votes before it knows enough (fresh_voter.h)
//   R8  a voter whose log has lost records to damage votes as if it still had them, and is no candidate until it has them again
//   (R3 and R4: leader_progress.h; PresentLogsCount: restarted_voter.h)
#pragma once
#include <optional>
#include <vector>

#include "base/time.h"
#include "base/xoshiro.h"
#include "raft/ballot.h"
#include "raft/election_state.h"
#include "raft/epoch_leader.h"
#include "raft/fresh_voter.h"
#include "raft/leader_progress.h"
#include "raft/quorum_messages.h"
#include "raft/restarted_voter.h"

namespace moldau {

struct QuorumTimes {
  Duration election_timeout = std::chrono::milliseconds(1000);  // controller.quorum.election.timeout.ms
  Duration fetch_timeout = std::chrono::milliseconds(2000);     // controller.quorum.fetch.timeout.ms
  Duration election_backoff_max =
      std::chrono::milliseconds(1000);                     // controller.quorum.election.backoff.max.ms
  Duration retry_backoff = std::chrono::milliseconds(20);  // controller.quorum.retry.backoff.ms
};

class Quorum {
 public:
  enum class Role { kUnattached, kProspective, kCandidate, kFollower, kLeader, kResigned };

  struct Start {
    ReplicaKey self;
    VoterSet voters;
    bool dynamic_voters = false;  // kraft.version 1: quorum-state is written in version 1
    // Its vote ends with the newest voters, which may not be committed: it still stands, since nobody else may have the
    // record that ends it (Raft dissertation, 4.2.2).
    bool leaving = false;
    std::vector<VoterEndpoint>
        bootstrap;         // controller.quorum.bootstrap.servers: where to ask who leads; may be empty
    std::string listener;  // whose endpoint of a voter this node uses: the first of controller.listener.names
    bool fresh = false;    // a voter that was never formatted; in a static quorum
    bool lost_log = false;         // a formatted controller whose metadata log was removed
    bool restarted = false;        // its log or its formatting is from an earlier process
    OffsetAndEpoch flushed_end{};  // how far the log once reached (R8)
    QuorumTimes times;
    Xoshiro::State seed{1};
  };
  // Refuses a state that was written by another quorum. `log_end`: where the log ends, what is in it is durable.
  static Result<Quorum> restore(Start start, const std::optional<ElectionState>& stored,
                                const OffsetAndEpoch& log_end, Instant now);

  // ---- time

  // Call it when the time of next() has come, and after each of the calls below.
  void poll(Instant now);
  // A fetch that is due at once isn't waited for: ask fetch_target() whenever an answer has been dealt with.
  Instant next(Instant now) const;
  // What is to be done since the last take(), after each poll().
  QuorumOutput take() { return std::exchange(out_, {}); }

  // ---- the own log

  void on_log_end(const OffsetAndEpoch& end,
                  const OffsetAndEpoch& flushed_end = {});  // appended to, or truncated
  void on_durable(Offset end);                              // durable up to here
  void set_voters(const VoterSet& voters, bool dynamic, bool leaving, Instant now);

  // A voter's request says how far its log is, and whether it knows its cluster's id. Before what it asks is dealt with.
  void on_voter_heard(BrokerId voter, bool formatted, const OffsetAndEpoch& log_end, Instant now);

  // ---- other nodes' requests. Answers may be given once the output is performed (R2).

  VoteResponse on_vote(const VoteRequest& request, Instant now);
  EpochResponse on_begin_epoch(const EpochLeader& leader, const std::vector<VoterEndpoint>& endpoints,
                               Instant now);
  EpochResponse on_end_epoch(const EpochLeader& leader, const std::vector<ReplicaKey>& successors,
                             Instant now);
  // Whether a request that only a leader answers, sent in that epoch, is for this node: FENCED_LEADER_EPOCH: the sender is behind;
  // UNKNOWN_LEADER_EPOCH: this node is; NOT_LEADER_OR_FOLLOWER.
  ErrorCode check_leader_request(LeaderEpoch epoch) const;
  // A replica fetches from this leader. `valid`: from a place of this log, so it has all before.
  void on_fetch(const ReplicaKey& from, Offset offset, bool valid, Instant now, WallMs wall_now);

  // ---- answers to this node's requests

  void on_vote_answer(const VoteRequest& asked, BrokerId from, const VoteResponse& response, Instant now);
  void on_vote_lost(const VoteRequest& asked, BrokerId from, Instant now);  // no answer will come
  void on_epoch_answer(const EpochResponse& response, Instant now);         // to a begin or an end
  // To a fetch that fetch_target() named. True: it is the leader's, and what it carries may be used.
  bool on_fetch_answer(ErrorCode error, const EpochLeader& leader,
                       const std::vector<VoterEndpoint>& endpoints, LeaderEpoch asked_in, Instant now);
  void on_fetch_lost(Instant now);
  void on_fetch_disconnected(Instant now);  // lost, because the connection broke or was refused
  // The follower has done with an answer of this epoch: its log has what was sent.
  void on_leader_high_watermark(LeaderEpoch epoch, Offset high_watermark);
  // So much is committed: at least the end of a leader's snapshot that it has now. How much more, the next answer says.
  void on_committed(LeaderEpoch epoch, Offset end);

  // Whom to ask for records, or for the leader, now; nullopt: nobody, or an answer is awaited. It counts as asked. A new
  // leader is asked at once; no answer of a former target is wanted any more then.
  std::optional<FetchTarget> fetch_target(Instant now);

  // The leader gives up its epoch.
  void resign(Instant now);

  Role role() const { return role_; }
  LeaderEpoch epoch() const { return epoch_; }
  EpochLeader leader() const { return {leader_, epoch_}; }
  const std::vector<VoterEndpoint>& leader_endpoints() const { return leader_endpoints_; }
  const std::optional<ReplicaKey>& voted_for() const { return voted_for_; }  // in this epoch
  bool is_voter() const { return start_.voters.contains(start_.self); }
  bool may_stand() const { return is_voter() || start_.leaving; }
  bool is_dynamic() const { return start_.dynamic_voters; }
  const std::optional<FreshVoter>& fresh() const {
    return fresh_;
  }  // none: it is a voter like any other, or no voter
  bool compares_logs(Instant now) const { return fresh_ || restarted_.waits(now); }
  bool is_leaving() const { return start_.leaving; }
  const VoterSet& voters() const { return start_.voters; }
  // Where a voter is reached, first where this node does; empty: nobody knows.
  std::vector<VoterEndpoint> known_endpoints(BrokerId id) const;
  // As far as this node knows what is committed; a new leader doesn't until a record of its epoch is.
  std::optional<Offset> high_watermark() const { return high_watermark_; }
  const std::optional<LeaderProgress>& progress() const { return progress_; }  // of a leader

 private:
  explicit Quorum(Start start) : start_(std::move(start)), random_(start_.seed) {}

  bool step(Instant now);  // true: the role changed, there may be more
  bool stand_if_due(Instant now);
  bool holds_back(Instant now) const {
    return !is_up_to_date(log_end_, start_.flushed_end) || (fresh_ && !fresh_->may_stand(log_end_, now)) ||
           !restarted_.may_elect(log_end_, now);
  }
  void ask_votes(Instant now);
  void become_unattached(LeaderEpoch epoch, Instant now);
  void become_prospective(Instant now);
  void become_candidate(Instant now);
  void become_leader(Instant now);
  void become_follower(const EpochLeader& leader, std::vector<VoterEndpoint> endpoints, Instant now);
  void leave_prospective(Instant now);
  EpochResponse on_epoch(const EpochLeader& leader, const std::vector<VoterEndpoint>& endpoints, Instant now);
  void hear(const EpochLeader& leader, const std::vector<VoterEndpoint>& endpoints, Instant now);
  bool may_vote(const VoteRequest& request, Instant now) const;
  void persist();
  void leader_committed();
  void wait_for_election(Instant now);
  Duration soon();
  bool seekable() const;  // there is somebody to ask who leads
  std::vector<VoterEndpoint> others_to_ask() const;
  Duration chance(Duration below) {
    return Duration(static_cast<int64_t>(random_.below(static_cast<uint64_t>(below.count()))));
  }

  Start start_;
  Xoshiro random_;
  Role role_ = Role::kUnattached;
  LeaderEpoch epoch_{0};
  BrokerId leader_ = kNoBroker;
  std::vector<VoterEndpoint> leader_endpoints_;
  std::optional<ReplicaKey> voted_for_;
  OffsetAndEpoch log_end_;
  std::optional<Offset> high_watermark_;
  std::optional<ElectionState> persisted_;
  std::optional<FreshVoter> fresh_;
  RestartedVoter restarted_;

  Instant deadline_ = Instant::max();  // of the election, of the leader's silence, of a pause: by the role
  Ballot ballot_;
  int refused_ = 0;                           // elections in a row, for the pause after it
  bool pausing_ = false;                      // Candidate: refused
  LeaderEpoch ended_epoch_ = kNoLeaderEpoch;  // the last whose leader has told that it resigns
  bool has_fetched_ = false;                  // Follower: the leader has answered
  int64_t disconnects_ = 0;                   // of fetches, since the leader last answered
  std::optional<LeaderProgress> progress_;

  bool fetching_ = false;
  Instant fetch_not_before_{};
  size_t next_bootstrap_ = 0;
  QuorumOutput out_;
};

}  // namespace moldau
