// Peer: one connection of this node to another one of the cluster, for requests that nodes send each other: Vote and Fetch
// between controllers, a broker's heartbeats, a follower's Fetch. Whoever needs an order of its own, or waits long for
// answers, opens a Peer of its own: a Fetch that waits at the other end would hold up a heartbeat behind it.
//
// Owner: the lane that it was opened for; every call is made there, every answer comes there, once, never from inside the
// call. Requests are sent in the order of the calls, and answered in it.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "base/time.h"
#include "io/lane.h"
#include "io/transport.h"
#include "ports/kept.h"
#include "protocol/api_info.h"
#include "protocol/codec.h"

namespace moldau::ports {

struct PeerReply {
  int16_t version = 0;
  Buffer frame;
  size_t body = 0;  // where the response's body begins in the frame
};

struct PeerRequest {
  protocol::ApiKey key;
  protocol::VersionRange versions;  // the highest that the peer serves too is used
  // Appends the body; called once the version is known, on the lane.
  std::move_only_function<void(int16_t version, protocol::Encoder& out)> write;
  Duration timeout{};  // from the call to the answer, connecting included
  // Errors: NETWORK_EXCEPTION: not connected, or lost before the answer; REQUEST_TIMED_OUT, and the connection is closed, as
  // nobody knows what comes on it next; UNSUPPORTED_VERSION: the peer serves none of the versions.
  std::move_only_function<void(Result<PeerReply>)> done;
};

class Peer {
 public:
  virtual ~Peer() = default;  // closes; what waits is never answered
  // Connects if need be. After a failed attempt the next one is made no sooner than reconnect.backoff allows: what is asked
  // before waits for it, as long as its time lasts.
  virtual void send(PeerRequest request) = 0;
  // Another address from now on; a connection to the former one is closed, what waits on it fails.
  virtual void move_to(const io::Endpoint& at) = 0;
  virtual const io::Endpoint& at() const = 0;
};

struct PeerOptions {
  std::string client_id;  // as the other end's log names it
  Duration reconnect_backoff = std::chrono::milliseconds(50);
  Duration reconnect_backoff_max = std::chrono::seconds(1);
  Duration setup_timeout = std::chrono::seconds(10);  // of an attempt to connect and to learn what is served
  int32_t longest_answer = 256 << 20;  // bytes of a frame; a peer that announces more is cut off
  std::shared_ptr<const void> transport_owner =
      nullptr;  // held by attempts to connect, which may outlast the Peer
};

class PeersPort {
 public:
  virtual ~PeersPort() = default;
  virtual std::unique_ptr<Peer> open(io::Lane& lane, const io::Endpoint& at, PeerOptions options) = 0;
};

// A reply's message, whose views point into `frame`.
template <class Response>
struct Replied {
  Response message;
  Buffer frame;
  int16_t version = 0;
};

template <class Request>
using OnReply = std::move_only_function<void(Result<Replied<typename Request::Response>>)>;

// Sends a message; an answer that can't be decoded is CORRUPT_MESSAGE.
template <class Request, class Link>
void ask(Link& peer, Kept<Request> request, Duration timeout, OnReply<Request> done,
         protocol::VersionRange versions = Request::kVersions) {
  PeerRequest out{.key = Request::kApiKey, .versions = versions, .timeout = timeout};
  out.write = [request = std::move(request)](int16_t version, protocol::Encoder& to) {
    protocol::encode(request.message, version, to);
  };
  out.done = [done = std::move(done)](Result<PeerReply> reply) mutable {
    if (!reply) return done(std::unexpected(std::move(reply).error()));
    Replied<typename Request::Response> out{{}, std::move(reply->frame), reply->version};
    protocol::Decoder in(Bytes(out.frame).subspan(reply->body));
    if (auto decoded = protocol::decode(in, out.version, out.message); !decoded)
      return done(fail(ErrorCode::kCorruptMessage, decoded.error().message));
    done(std::move(out));
  };
  peer.send(std::move(out));
}

}  // namespace moldau::ports
