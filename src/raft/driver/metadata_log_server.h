// MetadataLogServer: answers those who follow the metadata log on this node, its leader: with batches as soon as there are some,
// and with snapshots. Records are checked, then sent from the files, committed or not: who receives them waits for the high watermark.
// Owner: the control lane; the port's methods may be called anywhere.
//
//   fetch ──► something to tell? ──► answer
//                 │ no                  ▲
//                 └──► wait ────────────┘ the log grows, more is committed, the leader changes, or the time is up
#pragma once
#include <list>

#include "io/runtime.h"
#include "ports/metadata_log.h"
#include "raft/driver/raft_driver.h"
#include "raft/voter_leases.h"

namespace moldau {

class MetadataLogServer final : public RaftListener, public ports::MetadataLogPort {
 public:
  MetadataLogServer(io::Runtime& runtime, RaftDriver& raft);

  // ports::MetadataLogPort
  void fetch(io::Lane& from, ports::MetadataFetch fetch, FetchDone done) override;
  void fetch_snapshot(io::Lane& from, ports::SnapshotFetch fetch, SnapshotDone done) override;

  // RaftListener
  Status on_commits_delivered() override;
  void on_log_changed() override { serve_waiting(); }
  void on_leader_change(const LeaderAndEpoch& leader) override;

 private:
  struct Request {
    io::Lane* from;
    ports::MetadataFetch fetch;
    FetchDone done;
    io::Timer timer;
    bool may_wait = true;
    bool counted = false;  // as a sign of life, and of how far the follower is
  };
  using RequestPtr = std::shared_ptr<Request>;

  void serve(const RequestPtr& request);
  void read(const RequestPtr& request, ports::MetadataFetched answer);
  ErrorCode check_epoch(LeaderEpoch epoch) const;
  bool is_second_process(const ReplicaKey& follower);
  void answer_or_wait(const RequestPtr& request, ports::MetadataFetched answer);
  void serve_waiting();
  void answer_snapshot(io::Lane& from, const ports::SnapshotFetch& fetch, SnapshotDone done);
  void open_snapshot(io::Lane& from, const ports::SnapshotFetch& fetch, ports::SnapshotFetched answer,
                     SnapshotDone done);
  void count(Request& request, bool valid);
  ports::QuorumLeader leader() const;

  io::Runtime& runtime_;
  io::Lane& lane_;
  RaftDriver& raft_;
  std::list<RequestPtr> waiting_;
  VoterLeases leases_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
