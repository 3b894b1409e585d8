// OwnQuorum: the quorum as this node knows it, a voter or not. Each lane has its copy of who leads and at which kraft.version.
#pragma once
#include <vector>

#include "io/runtime.h"
#include "ports/quorum.h"
#include "raft/driver/raft_driver.h"

namespace moldau::server {

class OwnQuorum final : public ports::QuorumPort, public RaftListener {
 public:
  OwnQuorum(io::Runtime& runtime, RaftDriver& raft, BrokerId id)
      : runtime_(runtime), raft_(raft), id_(id), known_(runtime.all_lanes().size()) {}
  BrokerId leader(const io::Lane& lane) const override { return known(lane).leader; }
  int16_t kraft_version(const io::Lane& lane) const override { return known(lane).kraft_version; }
  Status on_commits_delivered() override;
  void on_leader_change(const LeaderAndEpoch& leader) override;
  void describe(io::Lane& from, std::function<void(ports::QuorumState)> done) override;

 private:
  struct alignas(64) Known {  // to one lane; no other touches it
    BrokerId leader = kNoBroker;
    int16_t kraft_version = 0;
  };
  const Known& known(const io::Lane& lane) const { return known_[static_cast<size_t>(lane.index())]; }
  template <class Tell>
  void tell_lanes(Tell tell);

  io::Runtime& runtime_;
  RaftDriver& raft_;  // used on the control lane
  BrokerId id_;
  int16_t told_kraft_version_ = 0;
  std::vector<Known> known_;
};

}  // namespace moldau::server
