// VotingServer: answers what other members of the quorum say to this one. Owner: the control lane; the port's methods may be called
// anywhere.
#pragma once
#include <memory>

#include "io/runtime.h"
#include "ports/voting.h"
#include "raft/driver/raft_driver.h"

namespace moldau {

class VotingServer final : public ports::VotingPort {
 public:
  VotingServer(io::Runtime& runtime, RaftDriver& raft) : lane_(runtime.control_lane()), raft_(raft) {}

  void vote(io::Lane& from, ports::VoteQuestion question, Done done) override;
  void begin_epoch(io::Lane& from, ports::EpochBegin begin, Done done) override;
  void end_epoch(io::Lane& from, ports::EpochEnd end, Done done) override;
  void update_voter(io::Lane& from, ports::VoterUpdate update, Done done) override;

 private:
  bool is_meant(const ports::VoterKey& voter) const;
  // Runs `ask` on the control lane with what takes the answer, unless the request is for another, or from another cluster, or the node stops.
  template <class Ask>
  void run(io::Lane& from, const ports::VoterKey& voter, RaftSender sender, Done done, Ask ask);

  io::Lane& lane_;
  RaftDriver& raft_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
