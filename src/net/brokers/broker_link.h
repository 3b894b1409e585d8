// BrokerLink: a connection to another broker, wherever the metadata says it is. Use it with ports::ask(). Owner: one lane.
//
// Invariants
//   NoWaitForTheFenced  a request fails within kCheckInterval of its broker's fencing or move
//   OneResult           each request gets one result, never inside send(), and none after the link is destroyed
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "io/lifetime.h"
#include "metadata/cluster_image.h"
#include "ports/peer.h"

namespace moldau::net {

// Nullopt: the broker is unknown or fenced, or lacks the listener.
std::optional<io::Endpoint> address_of(const ClusterImage& image, BrokerId id, std::string_view listener);

class BrokerLink {
 public:
  static constexpr Duration kCheckInterval = std::chrono::milliseconds(250);

  struct Parts {
    io::Lane& lane;
    ports::PeersPort& peers;
    std::function<const ClusterImage*()> image;  // the lane's newest
    std::string listener;                        // inter.broker.listener.name
    std::string client_id;
  };
  BrokerLink(Parts parts, BrokerId broker) : p_(std::move(parts)), broker_(broker) {}

  // Fails with NETWORK_EXCEPTION if the broker has no address, and otherwise as ports::Peer does.
  void send(ports::PeerRequest request);

 private:
  using Done = decltype(ports::PeerRequest::done);
  void follow_address();
  void watch();
  void refuse(Done done);

  const Parts p_;
  const BrokerId broker_;
  std::unique_ptr<ports::Peer> peer_;  // null: the broker has no address
  std::map<uint64_t, Done> waiting_;
  uint64_t sent_ = 0;
  io::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::net
