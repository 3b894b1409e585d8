// Handshake: drives a Session's handshake over a socket. The lane moves the bytes, and the HandshakeQueue computes.
// Owner: a tls::Socket, on its lane.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "io/transport.h"
#include "security/tls/handshake_queue.h"
#include "security/tls/principal_rules.h"
#include "security/tls/session.h"

namespace moldau::tls {

struct Established {
  std::unique_ptr<Session> session;
  std::string unread;     // received after the handshake's last record
  std::string principal;  // as Socket::peer_principal()
};

struct HandshakeOptions {
  // Called when the handshake starts, which may be long after the accept. Null refuses the peer.
  std::function<std::shared_ptr<const Context>()> context;
  std::optional<std::string> host;  // nullopt for a server
  std::shared_ptr<const PrincipalRules> principal_rules;
  Duration limit{};
  std::shared_ptr<HandshakeQueue> queue;
};

class Handshake {
 public:
  // Runs once, never inside the constructor, and may destroy the Handshake.
  using Done = std::move_only_function<void(io::IoResult<Established>)>;

  Handshake(io::Socket& socket, HandshakeOptions options, Done done);
  // Nothing is read or computed before the first call, so a connection that waits for a connection rate costs no key exchange.
  void start();

 private:
  struct State;  // belongs to the pool while a step runs

  void wait_for_input();
  void receive();
  void compute();
  void send();
  void finish(io::IoResult<Established> result);

  io::Socket& socket_;
  const std::shared_ptr<HandshakeQueue> queue_;
  const bool is_client_;
  const std::optional<std::string> host_;
  const std::function<std::shared_ptr<const Context>()> context_;
  const Duration max_time_;
  std::shared_ptr<State> state_;
  Done done_;
  size_t received_ = 0;
  bool has_begun_ = false;
  io::Timer limit_;  // from start() on
  io::Lifetime lifetime_;
};

}  // namespace moldau::tls
