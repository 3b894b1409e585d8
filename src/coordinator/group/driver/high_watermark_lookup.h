// HighWatermarkLookup: fetches the high watermarks of partitions from their leaders, once. Other brokers get one ListOffsets
// request each, on a connection that lasts as long as the lookup, so nothing stays open between scrapes.
//
// A partition is missing from the result if its leader returns an error or is too late. The request carries the leader epoch,
// and a new leader refuses until its high watermark has caught up (KIP-207), so a result is never an outdated one.
//
// Owner: the lane in Parts. Destroying the lookup cancels it.
#pragma once
#include <absl/container/flat_hash_map.h>

#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "io/lifetime.h"
#include "metadata/cluster_image.h"
#include "net/brokers/broker_link.h"
#include "ports/partitions.h"
#include "ports/peer.h"

namespace moldau {

using HighWatermarks = absl::flat_hash_map<TopicPartition, Offset>;
using QueriesByLeader = std::map<BrokerId, std::vector<ports::OffsetQuery>>;  // each list is sorted

class HighWatermarkLookup {
 public:
  struct Parts {
    io::Lane& lane;
    ports::PartitionsPort& partitions;
    ports::PeersPort& peers;
    BrokerId self;
    std::string listener;  // inter.broker.listener.name
  };
  using Done = std::move_only_function<void(HighWatermarks)>;

  // `image` has the topics of all queries. `done` runs in a task of its own, at the latest after `timeout`.
  HighWatermarkLookup(const Parts& parts, std::shared_ptr<const ClusterImage> image,
                      const QueriesByLeader& queries, Duration timeout, Done done);

 private:
  void query_self(const Parts& parts, const std::vector<ports::OffsetQuery>& queries);
  void query_peer(net::BrokerLink& peer, const std::vector<ports::OffsetQuery>& queries, Duration timeout);
  void finish_one();
  void finish_after(Duration delay);

  io::Lane& lane_;
  std::shared_ptr<const ClusterImage> image_;
  Done done_;
  HighWatermarks found_;
  size_t pending_ = 1;  // brokers, and the constructor
  std::list<net::BrokerLink> peers_;
  io::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
