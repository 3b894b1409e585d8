// PeerRefill: restores lost records without a leader. If a majority of the voters is damaged, none may become a candidate. So each
// fetches its gaps from the others, and appends its salvaged batches in between. Owner: the control lane.
//
// A peer responds only if its log contains this log's last record. Apache Kafka and older releases refuse kAnyReplicaEpoch.
#pragma once
#include <memory>
#include <set>

#include "raft/driver/raft_driver.h"
#include "raft/repair/salvage.h"

namespace moldau {

class PeerRefill {
 public:
  explicit PeerRefill(const RaftDriver::Parts& raft) : raft_(raft) {}

  // Tries the next peer, and continues while the log grows. Does nothing while an attempt runs.
  void attempt();
  // Whether every peer has responded without the next record.
  bool exhausted() const;
  std::vector<BrokerId> silent_voters() const;

 private:
  std::vector<io::Endpoint> peers() const;
  bool may_append() const;
  void fetch(Offset gap_end);
  void on_response(const protocol::FetchResponse& response, Offset gap_end);
  bool append(Bytes batches, Offset end);

  RaftDriver::Parts raft_;
  std::unique_ptr<ports::Peer> peer_;
  size_t turn_ = 0;
  bool running_ = false;
  OffsetAndEpoch from_;            // the log's end when the attempt began
  std::set<std::string> lacking_;  // addresses of the peers that have nothing after it
  io::Lifetime lifetime_;
};

}  // namespace moldau
