// LinkWatch: finds the brokers that this one needs but cannot reach, although it may follow none of their partitions.
//
// A request may be slow for its own reasons. So a late or failed one only starts a probe on another connection, which is repeated
// until the broker responds on either, or is fenced.
// Owner: the lane in its parts. Any lane may call open().
#pragma once
#include <atomic>
#include <mutex>
#include <vector>

#include "net/brokers/broker_link.h"

namespace moldau::net {

class LinkWatch final : public ports::PeersPort {
 public:
  explicit LinkWatch(BrokerLink::Parts parts) : p_(std::move(parts)) {}

  std::unique_ptr<ports::Peer> open(io::Lane& lane, const io::Endpoint& at,
                                    ports::PeerOptions options) override;
  // Sends the probes that are due. Returns the brokers that have not responded to one for a second or more.
  std::map<BrokerId, Duration> review();
  void close();

 private:
  struct Progress {
    io::Endpoint at;
    std::atomic<Instant> waits_since = Instant::max();  // for any response; a failure does not end it
    std::atomic<Instant> responded = Instant::min();
  };
  struct Probe {
    Probe(const BrokerLink::Parts& parts, BrokerId broker, std::shared_ptr<const Progress> suspect)
        : link(parts, broker), cause(std::move(suspect)), since(parts.lane.clock().now()) {}

    BrokerLink link;
    std::shared_ptr<const Progress> cause;
    Instant since;
    bool in_flight = false, has_succeeded = false;
  };
  class WatchedPeer;

  std::vector<std::shared_ptr<Progress>> take_suspects(Instant late);

  const BrokerLink::Parts p_;
  std::mutex mutex_;
  std::vector<std::weak_ptr<Progress>> watched_;  // under the mutex
  std::map<BrokerId, Probe> probes_;
  bool closed_ = false;
};

}  // namespace moldau::net
