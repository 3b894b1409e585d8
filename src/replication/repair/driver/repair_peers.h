// RepairPeers: the other replicas of a partition as sources of a repair, and the requests to them. Owner: a partition lane.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "net/brokers/broker_link.h"
#include "ports/images.h"
#include "ports/partitions.h"
#include "ports/peer.h"
#include "protocol/messages/fetch.h"
#include "replication/repair/source_search.h"

namespace moldau {

class RepairPeers {
 public:
  struct Parts {  // the ports outlive it
    const ports::ImagesPort& images;
    ports::PeersPort& peers;
    BrokerId self;
    std::string listener;  // inter.broker.listener.name
  };
  RepairPeers(io::Lane& lane, Parts parts) : lane_(lane), p_(std::move(parts)) {}

  // Nullopt: the lane's metadata does not have this replica.
  std::optional<std::vector<RepairSource>> sources(const TopicPartition& id) const;

  struct Request {
    TopicPartition id;
    Offset offset;
    int32_t max_bytes = 0;
    ports::RepairFetch kind = ports::RepairFetch::kNone;
    bool lists_aborted = false;
  };
  struct Response {
    protocol::FetchResponse::PartitionData data;  // its error_code also reports a failed request
    Buffer frame;
  };
  // `done` does not run after this object is gone.
  void fetch(BrokerId broker, const Request& wanted, std::move_only_function<void(Response)> done);
  // Sends a request that returns no records, if the broker understands it.
  void notify(BrokerId broker, const Request& request);

 private:
  net::BrokerLink& connection(BrokerId broker);

  io::Lane& lane_;
  Parts p_;
  std::map<BrokerId, net::BrokerLink> connections_;
};

}  // namespace moldau
