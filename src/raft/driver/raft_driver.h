// RaftDriver: performs the quorum's output on this node: votes on disk, the metadata log, snapshots, requests to other nodes,
// and what is committed to the listeners. Owner: the control lane; whatever waits for the disk runs in the pool.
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
//   D7  what is committed is never cut off, across restarts too: a leader that asks for it is a fault (raft/committed_end.h)
//   D9  a lack of file descriptors or disk space is no fault: the step is retried, and whatever depends on it waits
//   D10 damaged bytes are neither delivered nor served
//
// RaftDriver performs the output and connects the parts, each of which owns its state: RaftCore (the quorum and its inputs), RaftLog,
// CommitDelivery, LeaderFetcher, SnapshotTransfer, ElectionSender, ClusterCheck, VoterChanger and VoterReporter.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "raft/driver/commit_delivery.h"
#include "raft/driver/election_sender.h"
#include "raft/driver/leader_fetcher.h"
#include "raft/driver/voter_changer.h"

namespace moldau::metrics {
class Registry;
}

namespace moldau {

inline constexpr size_t kMaxRaftBatchBytes = 8 << 20;  // of the records of one append, as in Kafka

class RaftDriver {
 public:
  // Blocking: reads quorum-state, recovers the log, lists the snapshots. The directory may be empty.
  static Result<std::unique_ptr<RaftDriver>> open(io::Runtime& runtime, const RaftOptions& configured);

  // Listeners are called in this order. They outlive the driver; add all before start().
  void add_listener(RaftListener& listener) { delivery_.add_listener(listener); }
  // Loads the newest snapshot, takes part in the quorum, delivers the log. `on_fault` runs on the control lane: the node must stop.
  void start(std::function<void(const Error&)> on_fault);
  // A leader resigns first. Syncs and closes the log, whether or not it was started; `done` runs on the control lane. Nothing is
  // delivered afterwards.
  void stop(io::Task done);

  // ---- for the leader

  // One batch: all of it is committed, or nothing. Returns the last record's offset; it is committed when a listener hears
  // of it. Errors: NOT_CONTROLLER if this node isn't the leader in that epoch; RECORD_LIST_TOO_LARGE; KAFKA_STORAGE_ERROR:
  // nothing was appended.
  Result<Offset> append(LeaderEpoch epoch, std::span<const Bytes> records);
  Offset next_offset() const { return log_.end().offset; }  // of the next record that is appended
  // The leader gives up its epoch. It may stand again after a pause.
  void resign(LeaderEpoch epoch, const std::string& why) { core_.resign(epoch, why); }

  // A write to a stalled disk would block the lane, and with it heartbeats, the admin port and a stop. So the node resigns and
  // sits out until the disk responds, unless it is the only voter.
  void set_disk_stalled(bool stalled);

  // ---- for everyone

  // Who leads, as the quorum knows; listeners may hear of it later.
  LeaderAndEpoch leader() const { return core_.leader(); }
  const LeaderAndEpoch& announced_leader() const { return delivery_.announced(); }
  const std::vector<VoterEndpoint>& leader_endpoints() const;
  const Quorum& quorum() const { return core_.quorum; }
  const RaftOptions& options() const { return core_.options; }
  std::optional<Offset> high_watermark() const { return core_.quorum.high_watermark(); }
  Offset log_start() const { return log_.start(); }
  int64_t log_bytes() const { return log_.log().size(); }
  const std::vector<SnapshotInfo>& snapshots() const { return log_.snapshots(); }
  const std::string& directory() const { return log_.directory(); }
  metrics::RaftSample sample() const;
  void add_metrics(metrics::Registry& registry) const;

  bool takes_part() const { return core_.running(); }  // started, and not about to stop

  // Whether nothing that the quorum has decided still waits for the disk.
  bool settled() const { return core_.settled(); }
  // Runs the task when nothing that the quorum has decided still waits for the disk: now, if that is so.
  void when_settled(io::Task task) { core_.when_settled(std::move(task)); }

  // For MetadataLogServer and raft/repair.
  struct Parts {
    RaftCore& core;
    RaftLog& log;
    CommitDelivery& delivery;
    SnapshotTransfer& transfer;
  };
  Parts parts() { return {core_, log_, delivery_, transfer_}; }

  // ---- which cluster this is

  const ClusterIdentity& cluster() const { return core_.cluster; }
  void set_cluster_id(std::string id) { core_.cluster.set(std::move(id)); }
  // Another node's request has come; before anything else of it. INCONSISTENT_CLUSTER_ID: it is to be refused, as a whole.
  ErrorCode hear(const RaftSender& sender) { return cluster_.check(sender); }
  // "AT belongs to cluster X, this node to cluster Y": of a node that refuses this one, the last that was asked; empty: there is none.
  const std::string& refused_by() const { return cluster_.refused_by(); }

  // ---- other nodes' requests, while it takes part; `done` runs on the control lane, once what the answer says is durable

  void vote(const VoteRequest& request, std::function<void(VoteResponse)> done);
  void begin_epoch(const EpochLeader& leader, std::vector<VoterEndpoint> endpoints,
                   std::function<void(EpochResponse)> done);
  void end_epoch(const EpochLeader& leader, std::vector<ReplicaKey> successors,
                 std::function<void(EpochResponse)> done);

  // ---- for those who follow this node

  // None while the node stops; BROKER_NOT_AVAILABLE then.
  ErrorCode check_leader_request(LeaderEpoch epoch) const { return core_.check_leader_request(epoch); }
  // Whether a follower can go on from there.
  FetchPosition check_position(const OffsetAndEpoch& from) const { return log_.check_position(from); }
  // It asks for what follows `offset`, which check_position() has called valid or not.
  void on_follower_fetch(const ReplicaKey& follower, Offset offset, bool valid);

  // Those who fetched lately and aren't voters.
  const Observers& observers() {
    core_.observers.forget_silent(core_.wall_ms());
    return core_.observers;
  }

  // ---- voters that change, while it takes part; `done` runs on the control lane, once

  using VoterChangeDone = VoterChanger::Done;
  const VoterHistory& voter_history() const { return log_.history(); }
  // Of those, this leader's answers: when the change is committed, or with !ack_when_committed as soon as it is in the log.
  // Errors: NOT_LEADER_OR_FOLLOWER, BROKER_NOT_AVAILABLE, those of voter_changes.h.
  void add_voter(const VoterNode& voter, bool ack_when_committed, VoterChangeDone done) {
    voter_changer_.add_voter(voter, ack_when_committed, std::move(done));
  }
  void remove_voter(const ReplicaKey& voter, VoterChangeDone done) {
    voter_changer_.remove_voter(voter, std::move(done));
  }
  // A voter says how it is reached and what it can follow, in that epoch. Also FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH.
  void update_voter(LeaderEpoch epoch, const VoterNode& voter, VoterChangeDone done) {
    voter_changer_.update_voter(epoch, voter, std::move(done));
  }
  // A static quorum becomes a dynamic one: on the control lane, as append(). It is committed when a record is that is appended next.
  // NOT_CONTROLLER; INVALID_UPDATE_VERSION. With !write it is only checked.
  Status raise_kraft_version(LeaderEpoch epoch, int16_t version, bool write);

  // ---- snapshots

  // Of everything before `id`, which listeners have heard; null if there is one already that needs no repair. Written in the pool.
  std::unique_ptr<SnapshotWriter> begin_snapshot(const OffsetAndEpoch& id, WallMs last_timestamp);
  // After the writer's finish() has succeeded. The log and older snapshots are then cleaned by the retention options.
  void complete_snapshot(const SnapshotInfo& snapshot);

 private:
  RaftDriver(io::Runtime& runtime, const RaftOptions& options, Quorum quorum, RaftLog::Recovered recovered,
             bool lost_log);

  Status check_appends(LeaderEpoch epoch) const;
  void perform();
  void persist_and_perform(const QuorumOutput& out);
  void perform_rest(const QuorumOutput& out);
  void begin_epoch_in_log(const LeaderChange& change);
  void mark_log_restored();
  template <class Response>
  Response unavailable() const;

  RaftCore core_;
  RaftLog log_;
  CommitDelivery delivery_{core_, log_};
  ClusterCheck cluster_{core_};
  SnapshotTransfer transfer_{core_, log_, [this] { delivery_.load_snapshot(); }};
  LeaderFetcher fetcher_{core_, log_, transfer_, cluster_};
  ElectionSender elections_{core_, cluster_};
  VoterChanger voter_changer_{core_, log_};
  VoterReporter voter_reporter_{core_, log_};

  bool lost_log_;  // until it has caught up: is_metadata_log_lost()
  bool is_disk_stalled_ = false;
  std::vector<io::Task> responses_;  // sent with the output of their input
  io::Timer wake_timer_;
};

}  // namespace moldau
