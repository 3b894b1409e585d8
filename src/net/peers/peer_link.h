// PeerLink: what stands behind a Peer. It connects when something is asked, learns what the other end serves, and sends in
// the order of the calls.
//
//   idle ──(asked, back-off over)──► connecting ──► negotiating ──► ready
//     ▲                                   │              │            │
//     └──── refused, lost, too late: all that waits fails, back-off grows; ready ends it
//
// Invariants
//   P1  each request is answered once, in a task of its own or of the connection, never from inside send()
//   P2  the state is right before a callback runs: it may ask again, move or destroy the Peer
//   P3  at most kMaxUnsent bytes and one more request are encoded ahead of what the other end takes
// Owner: the Peer's lane. Kept alive by the Peer and by callbacks under way.
#pragma once
#include <deque>
#include <optional>
#include <vector>

#include "net/client/client_connection.h"
#include "net/client/negotiation.h"
#include "ports/peer.h"

namespace moldau::net {

class PeerLink : public std::enable_shared_from_this<PeerLink> {
 public:
  static constexpr size_t kMaxUnsent = 1 << 20;

  PeerLink(io::Runtime& runtime, io::Transport& transport, io::Lane& lane, io::Endpoint at,
           ports::PeerOptions options, std::string software_version);

  void send(ports::PeerRequest request);
  void move_to(const io::Endpoint& at);
  void close();  // what waits is never answered
  const io::Endpoint& at() const { return at_; }

  std::function<void(const protocol::ApiVersionsResponse&)> on_handshake;  // may be empty

 private:
  enum class State { kIdle, kConnecting, kNegotiating, kReady, kClosed };
  struct Waiting {
    ports::PeerRequest request;
    Instant deadline;
    const protocol::ApiInfo* api;
    int16_t version = 0;
    int32_t correlation_id = 0;  // once it is sent
  };
  struct Failed {
    Waiting waiting;
    Error error;
  };

  void wake();  // turn() in a task of its own
  void turn();
  void arm(Instant at);
  void on_timer();
  void expire();
  std::vector<Failed> disconnect(const Error& why);
  void lose(const std::string& why);
  void deliver(std::vector<Failed> failed);

  void connect();
  void opened(io::IoResult<std::shared_ptr<ClientConnection>> connection);
  void ask_versions(int16_t version);
  void on_versions(io::IoResult<Buffer> frame, int16_t asked);

  protocol::Encoder begin(const protocol::ApiInfo& api, int16_t version);
  // Patches the length and hands the frame to the connection; the answer comes unless the connection was left by then.
  void finish(protocol::Encoder& out, std::move_only_function<void(PeerLink&, io::IoResult<Buffer>)> answer);
  void send_queue();
  void send_one(Waiting waiting);
  void on_answer(io::IoResult<Buffer> frame);

  Instant now() const { return lane_.clock().now(); }

  io::Runtime& runtime_;
  io::Transport& transport_;
  io::Lane& lane_;
  io::Endpoint at_;
  const ports::PeerOptions options_;
  const std::string software_version_;

  State state_ = State::kIdle;
  uint64_t attempt_ = 0;  // callbacks of former connections are told by it
  std::shared_ptr<ClientConnection> connection_;
  std::optional<ServedVersions> served_;
  std::deque<Waiting> queue_;      // not sent yet
  std::deque<Waiting> in_flight_;  // in the order of their answers
  int32_t next_correlation_id_ = 0;
  int64_t failures_ = 0;    // attempts and connections that ended since the last that was ready
  Instant next_attempt_{};  // not before
  Instant setup_until_{};   // while it connects or negotiates
  io::Timer timer_;
  Instant timer_at_{};
  bool woken_ = false;
  bool answering_ = false;  // a response's callback runs, and turn() follows it
};

}  // namespace moldau::net
