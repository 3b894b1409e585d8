// StoragePeers: sends storage requests to other nodes, each on a connection of its own. Owner: the control lane.
#pragma once
#include <map>
#include <memory>

#include "admin/health/storage_report.h"
#include "metadata/cluster_image.h"
#include "ports/peer.h"
#include "ports/storage.h"

namespace moldau::admin {

class StoragePeers {
 public:
  static constexpr Duration kTimeout = std::chrono::milliseconds(1500);

  struct Parts {
    BrokerId self;
    ports::PeersPort& controllers;
    ports::PeersPort* brokers;  // null: this node is only a controller, and has no credentials for them
    std::string inter_broker_listener;
    std::function<std::map<BrokerId, io::Endpoint>()> voters;
  };
  struct Target {
    ports::PeersPort* port;
    io::Endpoint at;
  };
  using Targets = std::map<BrokerId, Target>;
  using Done = std::move_only_function<void(Result<health::StorageReport>)>;

  StoragePeers(io::Lane& home, Parts parts) : home_(home), parts_(std::move(parts)) {}

  // The other nodes that know these requests and that this node can connect to, without fenced brokers.
  Targets targets(const ClusterImage& image) const;
  void send(const Target& target, const ports::StorageRequest& request, Done done);
  void close() { open_.clear(); }  // no callback runs afterwards

 private:
  io::Lane& home_;
  const Parts parts_;
  std::map<uint64_t, std::unique_ptr<ports::Peer>> open_;
  uint64_t next_ = 0;
};

}  // namespace moldau::admin
