// ControllerChannel: one connection to the active controller, wherever it is, and the requests that wait for their turn on it.
//
// One request is under way at a time, so that they arrive in order whatever happens to the connection. A request whose
// connection is lost, or that the other end answers NOT_CONTROLLER, is sent again, first of all, to whom the quorum names by
// then; so an operation may be done twice, as in Kafka. Whoever has waited for `retry_timeout` is told REQUEST_TIMED_OUT.
// So is a request with `client_gone` that has waited for `gone_grace` and whose client is gone.
// Owner: the control lane.
#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "io/lane.h"
#include "io/lifetime.h"
#include "ports/forwarding.h"
#include "ports/peer.h"

namespace moldau {

struct ChannelOptions {
  std::string client_id;
  Duration retry_timeout = Duration::max();             // of a request, from the call on; max: none
  Duration request_timeout = std::chrono::seconds(30);  // of one attempt
  Duration retry_backoff =
      std::chrono::milliseconds(50);            // before the same node is asked again; of connecting, too
  Duration farewell = std::chrono::seconds(1);  // how long a former controller may finish its answer
  // A client that has only half-closed its connection counts as gone, but still reads a prompt response.
  Duration gone_grace = std::chrono::seconds(1);
};

struct ChannelRequest {
  protocol::ApiKey key;
  protocol::VersionRange versions;
  // Appends the body; called again for each attempt.
  std::function<void(int16_t version, protocol::Encoder& out)> write;
  // What the answer is: NOT_CONTROLLER is tried again.
  std::function<bool(const ports::PeerReply&)> is_not_controller;
  // Errors: REQUEST_TIMED_OUT, UNSUPPORTED_VERSION. Never from inside send().
  std::move_only_function<void(Result<ports::PeerReply>)> done;
  ports::ClientGone client_gone = nullptr;  // null: it is sent even if nobody waits for the response
};

class ControllerChannel {
 public:
  ControllerChannel(ports::PeersPort& peers, io::Lane& lane, ChannelOptions options);
  ~ControllerChannel();

  // Where the active controller is; none: nobody knows.
  void set_controller(const std::optional<io::Endpoint>& at);
  void send(ChannelRequest request);

 private:
  struct Waiting {
    ChannelRequest request;
    Instant since;
    Instant deadline;
  };

  void turn();
  void ask(Waiting first);
  void answered(Waiting asked, Result<ports::PeerReply> reply);
  void again(Waiting first, Duration pause);
  bool is_expired(const Waiting& waiting) const;
  void expire();
  void watch_client(const ChannelRequest& request);
  void arm();
  Instant now() const { return lane_.clock().now(); }

  ports::PeersPort& peers_;
  io::Lane& lane_;
  const ChannelOptions options_;
  std::optional<io::Endpoint> controller_;
  std::unique_ptr<ports::Peer> peer_;  // null until the first controller is known
  std::deque<Waiting> waiting_;        // the oldest first: the earliest deadline too
  bool busy_ = false;                  // a request is under way
  io::Timer rest_;                     // before the next attempt
  io::Timer farewell_;
  io::Timer expiry_;
  Instant expiry_at_{};
  io::Timer client_check_;  // set while a request with `client_gone` waits
  io::Lifetime lifetime_;
};

}  // namespace moldau
