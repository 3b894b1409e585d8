// AgeLookup: asks the leaders for the ages of the first unread records (ports/unread_ages.h), once. Other brokers get one ListOffsets
// request each. Owner: the lane in its parts. Destroying the lookup cancels it.
#pragma once
#include <list>
#include <map>
#include <memory>
#include <vector>

#include "coordinator/group/driver/high_watermark_lookup.h"
#include "coordinator/group/group_sample.h"
#include "ports/unread_ages.h"

namespace moldau {

using AgesByPosition = std::map<ports::ConsumerPosition, int64_t>;  // in milliseconds; only known ones
using PositionsByLeader = std::map<BrokerId, std::vector<ports::ConsumerPosition>>;  // each list is sorted

// The distinct committed offsets that are below their high watermarks. It leaves out share groups, whose leaders report the age,
// and leaders that run Apache Kafka.
PositionsByLeader lagging_positions(const std::vector<GroupSample>& groups, const HighWatermarks& ends,
                                    const ClusterImage& image, int64_t max_lag);

class AgeLookup {
 public:
  struct Parts {
    const HighWatermarkLookup::Parts& brokers;
    ports::UnreadAgesPort& own;
    std::shared_ptr<const ClusterImage> image;  // has the topics of all positions
  };
  using Done = std::move_only_function<void(AgesByPosition)>;

  // `done` runs in a task of its own, at the latest after `timeout`.
  AgeLookup(Parts parts, PositionsByLeader positions, Duration timeout, Done done);

 private:
  void ask_peer(net::BrokerLink& peer, BrokerId leader, Duration timeout);
  void add(BrokerId leader, std::span<const int64_t> ages);
  void finish();

  io::Lane& lane_;
  const std::shared_ptr<const ClusterImage> image_;
  PositionsByLeader open_;
  Done done_;
  AgesByPosition found_;
  std::list<net::BrokerLink> peers_;
  io::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
