// SnapshotTransfer: fetches one of the leader's snapshots, piece by piece, into a file. Owner: the control lane.
#pragma once
#include <functional>
#include <memory>
#include <optional>

#include "protocol/messages/fetch_snapshot.h"
#include "raft/driver/raft_log.h"

namespace moldau {

class SnapshotTransfer {
 public:
  // `on_installed` runs inside an input, when the log starts at the snapshot's end.
  SnapshotTransfer(RaftCore& core, RaftLog& log, std::function<void()> on_installed)
      : core_(core), log_(log), on_installed_(std::move(on_installed)) {}

  bool active() const { return transfer_.has_value(); }
  // `leader` stays open while the transfer is active. After a failure the quorum fetches again.
  void start(ports::Peer& leader, const OffsetAndEpoch& id, LeaderEpoch epoch);

 private:
  struct Transfer {
    ports::Peer* leader;
    OffsetAndEpoch id;
    LeaderEpoch epoch;  // in which it is fetched, or kAnyReplicaEpoch
    std::shared_ptr<SnapshotReceiver> receiver;
  };

  void fetch_piece();
  void on_piece(const protocol::FetchSnapshotResponse& response);
  void finish();
  void fail(const Error& error);
  void abandon();

  RaftCore& core_;
  RaftLog& log_;
  std::function<void()> on_installed_;
  std::optional<Transfer> transfer_;  // exactly one of its steps is pending at any time
};

}  // namespace moldau
