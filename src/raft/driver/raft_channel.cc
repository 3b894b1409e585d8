#include "raft/driver/raft_channel.h"

#include <utility>

#include "raft/driver/raft_wire.h"

namespace moldau {
namespace {

class CountingPeer final : public ports::Peer {
 public:
  CountingPeer(std::unique_ptr<ports::Peer> peer, std::shared_ptr<metrics::RaftChannelCounts> counts)
      : peer_(std::move(peer)), counts_(std::move(counts)) {}

  void send(ports::PeerRequest request) override {
    request.write = [counts = counts_, write = std::move(request.write)](int16_t version,
                                                                         protocol::Encoder& out) mutable {
      write(version, out);
      ++counts->requests;
      counts->outgoing_bytes += out.position();  // with the length and the header
    };
    request.done = [counts = counts_,
                    done = std::move(request.done)](Result<ports::PeerReply> reply) mutable {
      if (reply) {
        ++counts->responses;
        counts->incoming_bytes += sizeof(int32_t) + reply->frame.size();
      }
      done(std::move(reply));
    };
    peer_->send(std::move(request));
  }
  void move_to(const io::Endpoint& at) override { peer_->move_to(at); }
  const io::Endpoint& at() const override { return peer_->at(); }

 private:
  std::unique_ptr<ports::Peer> peer_;
  std::shared_ptr<metrics::RaftChannelCounts> counts_;
};

}  // namespace

ports::Peer& RaftChannel::connect(std::unique_ptr<ports::Peer>& peer, const io::Endpoint& at) {
  if (!peer)
    peer = std::make_unique<CountingPeer>(peers_->open(lane_, at, {.client_id = raft_client_id(self_)}),
                                          counts_);
  else if (peer->at() != at)
    peer->move_to(at);
  return *peer;
}

}  // namespace moldau
