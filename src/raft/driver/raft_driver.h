// RaftDriver: performs the quorum's output on this node: votes on disk, the metadata log, snapshots, requests to other nodes,
// and what is committed to the listeners. Owner: lane 0; whatever waits for the disk runs in the pool.
//
// Nobody measures by NoOpRecords how far behind it is, so an idle leader writes none (Kafka writes one each
// metadata.max.idle.interval.ms).
//
// Group commit: appends go to the page cache at once; one sync runs at a time, and what was appended meanwhile shares the
// next one. Followers are sent what is in the page cache: their syncs and the leader's go on together.
//
//   input ──► quorum ──► quorum-state ──► leader change ──► requests, answers      one input after the other
//   log:  append, or fetch ──► sync ──► high watermark ──► on_commit… ──► on_leader_change
//
// Invariants
//   D1  an epoch or a vote is durable in quorum-state before anything of it is written or said
//   D2  the first batch of each epoch is its leader-change record
//   D3  what listeners hear is committed, in order, without gaps: snapshot, then batch after batch. A later snapshot may
//       replace what was heard before
//   D4  snapshots are visible only when complete and durable; the log always begins at or before the newest one's end
//   D5  after a failed sync, or a log that can't be understood, nothing is acknowledged any more: on_fault is called, once
//   D6  a voter asks for what follows a record only when that record is durable here
//   D8  the voters are those of the newest VotersRecord in the log, committed or not; at most one change isn't committed
//   D7  what is committed is never cut off: a leader that asks for it is a fault
//   D9  a lack of file descriptors is no fault: the step is retried, and whatever depends on it waits
//
// The files: raft_driver.cc the epoch and the log; raft_following.cc what a follower fetches; raft_requests.cc votes and epochs;
// raft_delivery.cc what listeners hear; raft_cleaning.cc snapshots; raft_voters.cc who has a vote.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "io/runtime.h"
#include "log/file_cache.h"
#include "log/log.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/fetch_snapshot.h"
#include "raft/cluster_identity.h"
#include "raft/driver/raft_channel.h"
#include "raft/driver/raft_listener.h"
#include "raft/driver/raft_options.h"
#include "raft/driver/snapshot_store.h"
#include "raft/fetch_position.h"
#include "raft/observers.h"
#include "raft/quorum.h"
#include "raft/quorum_meter.h"
#include "raft/voter_changes.h"

namespace moldau {

inline constexpr size_t kMaxRaftBatchBytes = 8 << 20;  // of the records of one append, as in Kafka

// Who sends a request, as far as it says.
struct RaftSender {
  BrokerId id = kNoBroker;
  std::optional<std::string> cluster_id;
  bool knows_own_levels = false;          // of metadata.version: it is a node of Moldau
  std::optional<OffsetAndEpoch> log_end;  // where its log ends
};

class RaftDriver {
 public:
  // Blocking: reads quorum-state, recovers the log, lists the snapshots. The directory may be empty.
  static Result<std::unique_ptr<RaftDriver>> open(io::Runtime& runtime, const RaftOptions& configured);
  ~RaftDriver();

  // Listeners are called in this order. They outlive the driver; add all before start().
  void add_listener(RaftListener& listener) { listeners_.push_back(&listener); }
  // Loads the newest snapshot, takes part in the quorum, delivers the log. `on_fault` runs on lane 0: the node must stop.
  void start(std::function<void(const Error&)> on_fault);
  // A leader resigns first. Syncs and closes the log, whether or not it was started; `done` runs on lane 0. Nothing is
  // delivered afterwards.
  void stop(io::Task done);

  // ---- for the leader

  // One batch: all of it is committed, or nothing. Returns the last record's offset; it is committed when a listener hears
  // of it. Errors: NOT_CONTROLLER if this node isn't the leader in that epoch; RECORD_LIST_TOO_LARGE; KAFKA_STORAGE_ERROR:
  // nothing was appended.
  Result<Offset> append(LeaderEpoch epoch, std::span<const Bytes> records);
  Offset next_offset() const { return end_.offset; }  // of the next record that is appended
  // The leader gives up its epoch. It may stand again after a pause.
  void resign(LeaderEpoch epoch, const std::string& why);

  // ---- for everyone

  // Who leads, as the quorum knows; listeners may hear of it later.
  LeaderAndEpoch leader() const;
  const std::vector<VoterEndpoint>& leader_endpoints() const;
  const Quorum& quorum() const { return quorum_; }
  const RaftOptions& options() const { return options_; }
  std::optional<Offset> high_watermark() const { return quorum_.high_watermark(); }
  Offset log_start() const { return log_ ? log_->log_start() : start_before_cut_; }
  int64_t log_bytes() const { return log_->size(); }
  const std::vector<SnapshotInfo>& snapshots() const { return snapshots_; }
  const std::string& directory() const { return directory_; }
  metrics::RaftSample sample() const;

  bool takes_part() const { return attached_ && !ended(); }  // started, and not about to stop

  // Whether nothing that the quorum has decided still waits for the disk.
  bool settled() const { return !performing_ && inputs_.empty(); }
  // Runs the task when nothing that the quorum has decided still waits for the disk: now, if that is so.
  void when_settled(io::Task task);

  // ---- which cluster this is

  const ClusterIdentity& cluster() const { return cluster_; }
  void set_cluster_id(std::string id) { cluster_.set(std::move(id)); }
  // Another node's request has come; before anything else of it. INCONSISTENT_CLUSTER_ID: it is to be refused, as a whole.
  ErrorCode hear(const RaftSender& sender);
  // "AT belongs to cluster X, this node to cluster Y": of a node that refuses this one, the last that was asked; empty: there is none.
  const std::string& refused_by() const { return refused_by_; }

  // ---- other nodes' requests, while it takes part; `done` runs on lane 0, once what the answer says is durable

  void vote(const VoteRequest& request, std::function<void(VoteResponse)> done);
  void begin_epoch(const EpochLeader& leader, std::vector<VoterEndpoint> endpoints,
                   std::function<void(EpochResponse)> done);
  void end_epoch(const EpochLeader& leader, std::vector<ReplicaKey> successors,
                 std::function<void(EpochResponse)> done);

  // ---- for those who follow this node

  // None while the node stops; BROKER_NOT_AVAILABLE then.
  ErrorCode check_leader_request(LeaderEpoch epoch) const;
  // Whether a follower can go on from there.
  FetchPosition check_position(const OffsetAndEpoch& from) const;
  // It asks for what follows `offset`, which check_position() has called valid or not.
  void on_follower_fetch(const ReplicaKey& follower, Offset offset, bool valid);
  // As Log::read, up to the log's end, committed or not. Between start() and stop() only.
  Result<LogRead> read(const ReadRequest& request, const std::shared_ptr<ColdRead>& answered) {
    return log_->read(request, answered);
  }

  // Those who fetched lately and aren't voters.
  const Observers& observers() {
    observers_.forget_silent(runtime_.clock().wall_ms());
    return observers_;
  }

  // ---- voters that change (raft_voters.cc), while it takes part; `done` runs on lane 0, once

  using VoterChangeDone = std::function<void(Status)>;
  const VoterHistory& voter_history() const { return history_; }
  // Of those, this leader's answers: when the change is committed, or with !ack_when_committed as soon as it is in the log.
  // Errors: NOT_LEADER_OR_FOLLOWER, BROKER_NOT_AVAILABLE, those of voter_changes.h.
  void add_voter(const VoterNode& voter, bool ack_when_committed, VoterChangeDone done);
  void remove_voter(const ReplicaKey& voter, VoterChangeDone done);
  // A voter says how it is reached and what it can follow, in that epoch. Also FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH.
  void update_voter(LeaderEpoch epoch, const VoterNode& voter, VoterChangeDone done);
  // A static quorum becomes a dynamic one: on lane 0, as append(). It is committed when a record is that is appended next.
  // NOT_CONTROLLER; INVALID_UPDATE_VERSION. With !write it is only checked.
  Status raise_kraft_version(LeaderEpoch epoch, int16_t version, bool write);

  // ---- snapshots

  // Of everything before `id`, which listeners have heard; null if there is one already. Written in the pool.
  std::unique_ptr<SnapshotWriter> begin_snapshot(const OffsetAndEpoch& id, WallMs last_timestamp);
  // After the writer's finish() has succeeded. The log and older snapshots are then cleaned by the retention options.
  void complete_snapshot(const SnapshotInfo& snapshot);

 private:
  static constexpr std::string_view kComponent = "raft";  // of its lines in the log

  struct Appended {  // by this leader, not yet heard by the listeners
    Offset base;
    Buffer batch;
  };
  struct Following {  // an answer of the leader that is being dealt with
    LeaderEpoch epoch;
    Offset high_watermark{-1};
    Offset end;         // what has to be durable first
    bool cuts = false;  // the log has to be cut: what is in it says nothing of what the leader has committed
  };
  struct SnapshotFetching;
  struct Truncation;
  struct Life;  // outlives the driver in tasks that are on their way

  struct VoterChange {  // that a leader makes
    LeaderEpoch epoch;
    uint64_t number;
    std::optional<Offset> at;  // of its record; none: the new voter is asked what it supports
    Instant deadline;
    VoterChangeDone done;  // null: answered
  };
  enum class Report { kNone, kUpdate, kAdd, kRemoveFormer };  // to the leader, of this node

  RaftDriver(io::Runtime& runtime, const RaftOptions& options, Quorum quorum, VoterHistory history,
             std::unique_ptr<Log> log, std::vector<SnapshotInfo> snapshots);
  // Runs work in the pool, then `done` here unless the driver is gone.
  void in_pool(io::Task work, io::Task done);
  void fault(Error error);
  // D9. True: the error is a lack of descriptors, and `again` runs soon. It counts as in flight until then.
  bool retry_later(const Error& error, io::Task again);
  // The same, but any other error is a fault, and nothing is retried once the driver has ended.
  void retry_or_fault(const Error& error, io::Task again);
  template <class Call>
  bool tell(Call&& call);  // false: a listener found a fault
  bool ended() const { return faulted_ || stopping_; }

  // One input to the quorum, and its output performed. What comes while that waits for the disk, or from inside of it, is
  // queued behind it.
  void enter(io::Task input);
  void perform();
  void persist_and_perform(QuorumOutput out);
  void perform_rest(QuorumOutput out);
  void mark_log_restored();
  void next_input();
  void run_when_idle();
  void wake_at(Instant when);

  void begin_epoch_in_log(const LeaderChange& change);
  Status write_batch(Buffer batch);
  void on_log_end();
  void flush_soon();
  void flush();
  void flushed(std::unique_ptr<FlushWork> work);

  void send_vote(BrokerId to, const VoteRequest& request);
  template <class Request>
  ports::OnReply<Request> on_epoch_reply();
  void send_begin_epoch(BrokerId to);
  void send_end_epoch(const ReplicaKey& to, const std::vector<ReplicaKey>& successors);
  ports::Peer* voter_peer(BrokerId id);

  void ask_which_cluster(ports::Peer& peer);

  void fetch_more();
  void send_fetch(const FetchTarget& target);
  void on_fetched(uint64_t number, LeaderEpoch asked_in,
                  Result<ports::Replied<protocol::FetchRequest::Response>> reply);
  void log_unreachable_leader(const Error& error);
  void take_fetched(LeaderEpoch asked_in, const protocol::FetchResponse& response);
  void truncate(const OffsetAndEpoch& diverging);
  void cut_log(std::function<Status(Log&, WallMs)> how, io::Task then);
  void run_truncation(const std::shared_ptr<Truncation>& truncation);
  bool append_fetched(Bytes records, LeaderEpoch epoch);
  void not_appended(const Error& error);
  void followed();
  void fetch_snapshot(const OffsetAndEpoch& id);
  void fetch_snapshot_part();
  void take_snapshot_part(const protocol::FetchSnapshotResponse& response);
  void snapshot_fetched();
  void begin_behind(const SnapshotFetching& fetched, const SnapshotInfo& snapshot);
  void end_snapshot_fetch();

  void note_voters(Bytes batches);
  void voters_changed();
  VoterHistory::InForce voters_to_write_down() const;
  VoterChangeView change_view() const;
  Status check_leads() const;
  Status check_appends(LeaderEpoch epoch) const;
  Status check_names(const VoterNode& voter) const;
  void begin_change(VoterChangeDone done);
  void end_change(const Status& outcome);
  void see_to_change();
  void append_voters(const VoterSet& voters);
  void ask_new_voter(const VoterNode& voter, bool ack_when_committed);
  void go_on_adding(const VoterNode& voter, bool ack_when_committed, const Status& answered);
  void leave_if_removed();
  VoterNode own_voter() const;
  Report report() const;
  void report_if_due();
  template <class Request>
  void send_report(ports::Kept<Request> request);

  void load_snapshot();
  void load_chunk(std::shared_ptr<SnapshotReader> reader, std::shared_ptr<struct SnapshotLoading> loading);
  void snapshot_loaded(WallMs last_timestamp);

  void deliver();
  void read_log(std::shared_ptr<ColdRead> answered);
  bool deliver_bytes(Bytes batches);
  Status deliver_batch(const BatchHeader& batch, std::span<const Bytes> records);
  void announce_leader();
  void announce(const LeaderAndEpoch& leader);

  void clean();
  std::optional<OffsetAndEpoch> first_snapshot_to_keep() const;
  void clean_log(Offset start);
  void cleaning_failed(const Error& error);
  void remove_segments(std::shared_ptr<SegmentRemoval> removal);
  void remove_old_snapshots(const OffsetAndEpoch& keep);
  void finish_stop();

  io::Runtime& runtime_;
  io::Lane& lane_;
  RaftOptions options_;
  std::string directory_;
  Quorum quorum_;
  VoterHistory history_;
  FileCache cache_{8};
  std::unique_ptr<Log> log_;  // null while the pool cuts it, and once it is closed
  Offset start_before_cut_{0};
  std::vector<SnapshotInfo> snapshots_;
  std::vector<RaftListener*> listeners_;
  std::function<void(const Error&)> on_fault_;
  std::shared_ptr<Life> life_;
  RaftChannel channel_{lane_, options_.peers, options_.node_id};
  QuorumMeter meter_;

  bool attached_ = false;
  bool lost_log_ = false;    // until it has caught up: is_metadata_log_lost()
  bool performing_ = false;  // the quorum's output; with it the queue of inputs waits
  std::deque<io::Task> inputs_;
  std::vector<io::Task> answers_;  // go out with the output
  io::Timer wake_timer_;
  int in_flight_ = 0;   // works in the pool
  io::Task when_idle_;  // none of them any more: the log may be cut

  Observers observers_;
  VoterSet told_voters_;  // what those of a static quorum have told this leader of themselves
  std::optional<VoterChange> voter_change_;
  uint64_t change_number_ = 0;
  std::unique_ptr<ports::Peer> new_voter_peer_;
  std::unique_ptr<ports::Peer> report_peer_;
  std::optional<Instant> report_at_;  // none: there is nothing to tell
  bool reporting_ = false;
  EpochLeader reported_to_;

  ClusterIdentity cluster_;
  std::map<BrokerId, ErrorCode> refused_votes_;           // as a whole, and told of in the log; by voter
  std::set<std::pair<BrokerId, std::string>> strangers_;  // of other clusters, which were told of in the log
  std::string refused_by_;
  Instant ask_which_cluster_from_{};
  std::map<BrokerId, std::unique_ptr<ports::Peer>> voter_peers_;
  std::unique_ptr<ports::Peer> fetch_peer_;
  ErrorCode refused_with_ = ErrorCode::kNone;  // the last fetch, as a whole
  uint64_t fetch_number_ = 0;                  // of the last one: answers to others come too late
  Instant log_unreachable_at_{};
  std::optional<Following> following_;
  std::optional<Instant> without_room_since_;
  std::shared_ptr<SnapshotFetching> snapshot_fetch_;

  bool flushing_ = false;
  bool flush_posted_ = false;
  bool loading_snapshot_ = false;
  bool reading_ = false;
  bool cleaning_ = false;
  bool faulted_ = false;
  std::deque<Appended> appended_;
  OffsetAndEpoch end_;  // of the log
  Offset durable_{0};
  Offset committed_{0};       // as far as this node has ever known
  Offset delivered_{0};       // everything before it was heard
  Offset epoch_start_{0};     // of the epoch that this node leads: where its leader-change record is
  LeaderAndEpoch announced_;  // what listeners believe
  io::Timer flush_timer_;
  std::vector<io::Task> retries_;
  io::Timer retry_timer_;
  bool stopping_ = false;
  io::Task on_stopped_;
};

}  // namespace moldau
