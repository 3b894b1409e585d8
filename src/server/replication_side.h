// ReplicationSide: how a broker's partitions and the other brokers come together: fetchers of what it follows, changes of the
// ISRs that it leads. Owner: the control lane.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "io/runtime.h"
#include "ports/images.h"
#include "ports/peer.h"
#include "replication/driver/alter_partition_sender.h"
#include "replication/driver/assignment.h"
#include "server/options/node_options.h"

namespace moldau::server {

class ReplicationSide {
 public:
  struct Parts {  // all outlive it
    io::Runtime& runtime;
    const NodeOptions& options;
    Partitions& partitions;
    ports::ControllerPort& controller;
    const ports::ImagesPort& images;
    ports::PeersPort& peers;
    std::function<BrokerEpoch()> broker_epoch;      // asked on the control lane
    std::function<void(io::Task done)> checkpoint;  // called on the control lane, so is `done`
    std::function<void(BrokerId)> on_leader_lost;   // called on a fetcher's lane
  };
  // Before any partition is there.
  explicit ReplicationSide(Parts parts);

  Assignment::Following following() { return {fetchers_.get(), p_.options.inter_broker_listener_name}; }
  // From here on followers that lag leave the ISR, until the lanes' upkeep is stopped.
  void start();
  void stop() { sender_->stop(); }
  SilentLeaders& silent_leaders() { return *silent_leaders_; }
  void set_slow_broker(BrokerId id) { *slow_broker_ = id; }
  // What is throttled (KIP-73), and the number of fetchers. On the control lane.
  void apply(const ClusterImage& image, const ClusterDelta& delta);

 private:
  void throttle(const ClusterImage& image, const Uuid& topic, std::string_view name);

  Parts p_;
  std::shared_ptr<SilentLeaders> silent_leaders_ = std::make_shared<SilentLeaders>();
  std::shared_ptr<std::atomic<BrokerId>> slow_broker_ = std::make_shared<std::atomic<BrokerId>>(kNoBroker);
  std::shared_ptr<ReplicationQuota> leader_quota_, follower_quota_;
  std::unique_ptr<AlterPartitionSender> sender_;
  std::unique_ptr<ReplicaFetchers> fetchers_;
};

}  // namespace moldau::server
