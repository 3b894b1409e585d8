// SaslClientSession: the client side of SASL on one connection. It authenticates before the first request, and again before the
// first request in the last part of a session's lifetime (KIP-368). Meanwhile it keeps the requests, in their order.
// A failure closes the connection with an error of the kind kSasl.
// Owner: its connection.
#pragma once
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "io/lifetime.h"
#include "net/client/client_connection.h"
#include "security/sasl/transport/sasl_transport.h"

namespace moldau::net {

// If the listener lacks the mechanism, the failure's message ends with this text and the mechanisms that it has.
inline constexpr std::string_view kEnabledMechanismsPrefix = "the listener enables only ";

class SaslClientSession {
 public:
  struct Held {
    Buffer frame;
    bool answered = false;
    ClientConnection::Answer answer;
  };

  SaslClientSession(ClientConnection& connection, SaslTransport& transport, io::Lane& lane,
                    io::Endpoint server)
      : connection_(connection), transport_(transport), lane_(lane), server_(std::move(server)) {}

  bool is_valid() const { return !authenticating_ && renew_at_ && lane_.clock().now() < *renew_at_; }
  // Sends the request after an authentication.
  void hold(Held request);
  size_t held_bytes() const { return held_bytes_; }
  // The connection has closed. Returns the requests that were not sent.
  std::deque<Held> stop();

 private:
  template <class Response, class Request, class Then>
  void send(const Request& request, Then then);
  void handshake(Result<std::unique_ptr<sasl::ClientMechanism>> mechanism);
  void step(std::string challenge);
  void stepped(sasl::ClientResult result);
  void release();
  void deny(std::string_view why);

  ClientConnection& connection_;
  SaslTransport& transport_;
  io::Lane& lane_;
  const io::Endpoint server_;
  std::deque<Held> held_;
  size_t held_bytes_ = 0;
  std::string client_id_;  // of the first request
  bool authenticating_ = false;
  std::shared_ptr<void> starting_;
  std::shared_ptr<sasl::ClientMechanism> mechanism_;  // the pool may be using it
  Instant last_sent_;
  int64_t session_lifetime_ms_ = 0;
  std::optional<Instant> renew_at_;  // none before the first authentication
  io::Lifetime lifetime_;
};

}  // namespace moldau::net
