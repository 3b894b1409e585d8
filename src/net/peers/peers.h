// Peers: connections to the other nodes over one transport.
#pragma once
#include <string>

#include "io/runtime.h"
#include "ports/peer.h"

namespace moldau::protocol {
struct ApiVersionsResponse;
}

namespace moldau::net {

class Peers final : public ports::PeersPort {
 public:
  // `software_version` is this program's, as other nodes count clients by it (KIP-511).
  Peers(io::Runtime& runtime, std::string software_version)
      : Peers(runtime, runtime.transport(), std::move(software_version)) {}
  Peers(io::Runtime& runtime, io::Transport& transport, std::string software_version)
      : runtime_(runtime), transport_(transport), software_version_(std::move(software_version)) {}
  std::unique_ptr<ports::Peer> open(io::Lane& lane, const io::Endpoint& at,
                                    ports::PeerOptions options) override;
  // For peers that are opened afterwards. It runs on the peer's lane, before the first request of each connection.
  void on_handshake(std::function<void(const protocol::ApiVersionsResponse&)> observer) {
    on_handshake_ = std::move(observer);
  }

 private:
  io::Runtime& runtime_;      // outlives every Peer
  io::Transport& transport_;  // likewise
  std::string software_version_;
  std::function<void(const protocol::ApiVersionsResponse&)> on_handshake_;
};

}  // namespace moldau::net
