#include "net/peers/peers.h"

#include "net/peers/peer_link.h"

namespace moldau::net {
namespace {

class OpenPeer final : public ports::Peer {
 public:
  explicit OpenPeer(std::shared_ptr<PeerLink> link) : link_(std::move(link)) {}
  ~OpenPeer() override { link_->close(); }
  void send(ports::PeerRequest request) override { link_->send(std::move(request)); }
  void move_to(const io::Endpoint& at) override { link_->move_to(at); }
  const io::Endpoint& at() const override { return link_->at(); }

 private:
  const std::shared_ptr<PeerLink> link_;
};

}  // namespace

std::unique_ptr<ports::Peer> Peers::open(io::Lane& lane, const io::Endpoint& at, ports::PeerOptions options) {
  auto link =
      std::make_shared<PeerLink>(runtime_, transport_, lane, at, std::move(options), software_version_);
  link->on_handshake = on_handshake_;
  return std::make_unique<OpenPeer>(std::move(link));
}

}  // namespace moldau::net
