// SaslSession: the server side of SASL on one connection (KIP-43, KIP-152), with re-authentication (KIP-368). It stands between
// the connection and the request handler.
//
// Invariants
//   A1  outside a session, only ApiVersions reaches the handler, and only before the first handshake
//   A2  the first request arrives within the exchange limit, and the exchange ends within that limit after it. So the time of a
//       TLS handshake does not shorten the exchange. Its frames have at most sasl.server.max.receive.size bytes
//   A3  a failure is reported after connection.failed.authentication.delay.ms. No later request is handled
//   A4  re-authentication changes neither the mechanism nor the principal
//   A5  a request that arrives after the session has expired closes the connection, unless it begins a re-authentication.
//       So does one that is still waiting kExpiryGrace later
//   A6  a session ends when its credential is changed or deleted. A client that is changing users may be changing its own
//       credentials, one in each request, so it may go on with that, and with nothing else, for kRevocationGrace
// Owner: its connection.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/exchange.h"
#include "io/lifetime.h"
#include "net/authentication_counts.h"
#include "net/sasl_step_queue.h"
#include "security/sasl/mechanism.h"

namespace moldau::audit {
class AuditLog;
}

namespace moldau::net {

class Connection;

// The mechanisms of a listener. Any lane may use it; it outlives the connections.
class SaslListener {
 public:
  struct Options {
    std::map<std::string, Duration, std::less<>> max_session;  // by enabled mechanism; zero: no limit
    size_t max_receive_size = 0;
    Duration failure_delay{};
    Duration exchange_limit{};
  };
  using Started = std::move_only_function<void(std::unique_ptr<sasl::ServerMechanism>)>;

  virtual ~SaslListener() = default;
  virtual const Options& options() const = 0;
  // `mechanism` is an enabled one. `started` runs on `lane`, possibly inside the call.
  virtual void start(std::string_view mechanism, io::Lane& lane, Started started) = 0;
  // Whether the lane's metadata lacks the credential of this login. `is_node`: the client's id is that of a node.
  virtual bool is_revoked(std::string_view mechanism, const sasl::Identity& identity, bool is_node,
                          const io::Lane& lane) const = 0;
};

// What the sessions of a lane share.
struct SaslLane {
  io::Lane& lane;
  SaslStepQueue steps;
  api::RequestHandler& handler;
  size_t max_unfinished_bytes = 0;
  size_t unfinished_bytes = 0;  // of frames that unauthenticated clients have begun
  std::map<std::string, metrics::AuthenticationCounts> counts;  // by listener
  audit::AuditLog* audit = nullptr;
};

class SaslSession final : public api::RequestHandler {
 public:
  static constexpr Duration kExpiryGrace = std::chrono::seconds(30);  // for requests that arrived in time
  static constexpr Duration kRevocationGrace = std::chrono::seconds(5);
  static constexpr Duration kMinReauthenticationInterval = std::chrono::seconds(1);

  SaslSession(Connection& connection, SaslListener& listener, SaslLane& shared);

  void handle(api::Request request, api::Responder responder) override;
  bool may_overlap(Bytes frame) const override { return in_session() && shared_.handler.may_overlap(frame); }
  void check_login();  // A6; call it when the lane has new metadata
  // The connection has ended.
  void stop();

  bool has_authenticated() const { return identity_.has_value(); }  // at least once
  bool in_session() const { return state_ == State::kSession; }
  // The next frame is a token without a request header (SaslHandshake v0). No part of it may be logged.
  bool expects_raw_token() const { return state_ == State::kExchange && raw_tokens_; }
  size_t max_receive_size() const { return listener_.options().max_receive_size; }
  // Counts the bytes of the unfinished frame. False: the lane has no memory for them.
  bool may_hold(size_t bytes);

 private:
  enum class State : int8_t { kVersionsOrHandshake, kHandshake, kExchange, kSession, kFailed };
  struct Turn;

  void handle_in_session(api::Request request, api::Responder responder);
  void handle_versions(api::Request request, api::Responder responder);
  void handle_handshake(Turn turn);
  void handle_token(Turn turn);
  void step(Turn turn, std::string token);
  void stepped(Turn turn, sasl::ServerResult result);
  Duration begin_session(sasl::Identity identity);
  void reject(Turn turn, const sasl::Rejection& rejection);
  void fail(api::Responder responder, std::string_view cause, std::optional<api::Response> response = {});
  void limit_exchange();
  bool is_revoked(const sasl::Identity& identity) const;
  void end_revoked();
  std::string_view activity() const { return identity_ ? "re-authentication" : "authentication"; }

  Connection& connection_;
  SaslListener& listener_;
  SaslLane& shared_;
  metrics::AuthenticationCounts& counts_;
  State state_ = State::kVersionsOrHandshake;
  bool has_request_ = false;
  bool raw_tokens_ = false;
  bool changes_users_ = false;  // with its latest requests
  std::string mechanism_name_;
  std::string client_id_;                             // of the handshake
  std::shared_ptr<sasl::ServerMechanism> mechanism_;  // during an exchange; the pool may be using it
  std::optional<sasl::Rejection> changed_mechanism_;  // A4: Kafka reports it after the handshake
  std::optional<sasl::Identity> identity_;
  std::optional<Instant> expires_, last_reauthentication_;
  SaslStepQueue::Ticket last_step_ = 0;
  size_t held_ = 0;
  io::Timer timer_;       // the limit of an exchange, or the delay of a failure
  io::Timer revocation_;  // during the grace of A6
  io::Lifetime lifetime_;
};

}  // namespace moldau::net
