#include "net/sasl_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/endian.h"
#include "base/quote.h"
#include "net/connection.h"
#include "net/login_audit.h"
#include "net/node_client_id.h"
#include "protocol/frame.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/describe_user_scram_credentials.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"

namespace moldau::net {
namespace {

bool has_api_key(Bytes frame, protocol::ApiKey key) {
  return frame.size() >= 4 && load_be<int16_t>(frame.data()) == static_cast<int16_t>(key);
}

std::string request_name(Bytes frame) {
  const protocol::ApiInfo* api =
      frame.size() >= 2 ? protocol::find_api(load_be<int16_t>(frame.data())) : nullptr;
  return api ? std::string(api->name) : "unknown";
}

api::Response raw_token_response(std::string_view token) {
  api::Response response{.bytes = Buffer::allocate(4 + token.size())};
  std::ranges::copy(as_bytes(token), response.bytes.data() + 4);
  return response;
}

}  // namespace

// One frame of an exchange, and the means to respond to it.
struct SaslSession::Turn {
  Buffer frame;
  api::Responder responder;
  int16_t version = 0;
  int32_t correlation_id = 0;

  // The result points into the frame.
  template <class Request>
  std::optional<Request> decode() {
    protocol::Decoder in(frame);
    const auto head = protocol::decode_request_header(in);
    if (!head) return std::nullopt;
    version = head->header.request_api_version;
    correlation_id = head->header.correlation_id;
    Request request;
    if (!protocol::decode(in, version, request)) return std::nullopt;
    return request;
  }

  template <class Response>
  api::Response encode(const Response& response) const {
    auto encoded = protocol::encode_response(response, version, correlation_id);
    ASSERT(encoded.has_value(), "the texts of SASL responses are short");
    return {.bytes = std::move(encoded->bytes)};
  }
};

SaslSession::SaslSession(Connection& connection, SaslListener& listener, SaslLane& shared)
    : connection_(connection),
      listener_(listener),
      shared_(shared),
      counts_(shared.counts[connection.client().listener]) {
  limit_exchange();
}

void SaslSession::limit_exchange() {
  timer_ = shared_.lane.after(listener_.options().exchange_limit, [this] {
    ++(identity_ ? counts_.reauthentications_failed : counts_.failed);
    connection_.end(fmt::format("its SASL {} did not end within {} ms", activity(),
                                to_ms(listener_.options().exchange_limit)));
  });
}

void SaslSession::stop() {
  state_ = State::kFailed;
  lifetime_.end();
  may_hold(0);
  timer_.cancel();
  revocation_.cancel();
  shared_.steps.cancel(last_step_);
}

bool SaslSession::is_revoked(const sasl::Identity& identity) const {
  return listener_.is_revoked(mechanism_name_, identity, is_client_id_of_node(client_id_), shared_.lane);
}

void SaslSession::check_login() {
  if (!identity_ || state_ == State::kFailed || revocation_ || !is_revoked(*identity_)) return;
  if (!changes_users_) return end_revoked();
  revocation_ = shared_.lane.after(kRevocationGrace, [this] { end_revoked(); });
}

void SaslSession::end_revoked() {
  connection_.end(fmt::format("the credential of user {} was changed or deleted", quote(identity_->name)));
}

bool SaslSession::may_hold(size_t bytes) {
  shared_.unfinished_bytes += bytes - std::exchange(held_, bytes);
  return bytes < MemoryBudget::kAlways || shared_.unfinished_bytes <= shared_.max_unfinished_bytes;
}

void SaslSession::handle(api::Request request, api::Responder responder) {
  if (state_ == State::kSession) [[likely]]
    return handle_in_session(std::move(request), std::move(responder));
  ASSERT(state_ != State::kFailed, "A3");
  if (!std::exchange(has_request_, true)) limit_exchange();  // A2
  if (request.frame.size() > max_receive_size())
    return fail(std::move(responder), "a request is larger than sasl.server.max.receive.size");
  if (state_ == State::kExchange) return handle_token({std::move(request.frame), std::move(responder)});
  if (has_api_key(request.frame, protocol::SaslHandshakeRequest::kApiKey))
    return handle_handshake({std::move(request.frame), std::move(responder)});
  if (state_ == State::kVersionsOrHandshake &&
      has_api_key(request.frame, protocol::ApiVersionsRequest::kApiKey))
    return handle_versions(std::move(request), std::move(responder));
  fail(std::move(responder),
       fmt::format(
           "it sent a request of type {} in place of a SASL handshake; check the client's security.protocol",
           request_name(request.frame)));
}

void SaslSession::handle_in_session(api::Request request, api::Responder responder) {
  changes_users_ =
      has_api_key(request.frame, protocol::AlterUserScramCredentialsRequest::kApiKey) ||
      (changes_users_ && has_api_key(request.frame, protocol::DescribeUserScramCredentialsRequest::kApiKey));
  if (revocation_ && !changes_users_) return responder.close("its credential was changed or deleted");
  if (!expires_) return shared_.handler.handle(std::move(request), std::move(responder));
  const Instant now = shared_.lane.clock().now();
  if (has_api_key(request.frame, protocol::SaslHandshakeRequest::kApiKey) &&
      (!last_reauthentication_ || now - *last_reauthentication_ >= kMinReauthenticationInterval)) {
    last_reauthentication_ = now;
    limit_exchange();
    return handle_handshake({std::move(request.frame), std::move(responder)});
  }
  // A request may have waited behind a long fetch, so its arrival counts.
  if (connection_.arrival_of_current_request() < *expires_ && now < *expires_ + kExpiryGrace)
    return shared_.handler.handle(std::move(request), std::move(responder));
  ++counts_.expired;
  responder.close(
      fmt::format("the SASL session of user {} has expired, and the client did not re-authenticate",
                  quote(identity_->name)));
}

void SaslSession::handle_versions(api::Request request, api::Responder responder) {
  // A client that is ahead of this node repeats the request in an older version.
  const auto version = load_be<int16_t>(request.frame.data() + 2);
  if (version <= protocol::api_info(protocol::ApiVersionsRequest::kApiKey).last_stable)
    state_ = State::kHandshake;
  request.before_authentication = true;
  shared_.handler.handle(std::move(request), std::move(responder));
}

void SaslSession::handle_handshake(Turn turn) {
  const auto request = turn.decode<protocol::SaslHandshakeRequest>();
  if (!request) return fail(std::move(turn.responder), "its SaslHandshake request is malformed");
  client_id_ = header_client_id(turn.frame).substr(0, audit::kMaxTextBytes);
  // Frames behind it may already have been read as requests.
  if (identity_ && turn.version == 0) return fail(std::move(turn.responder), "it needs SaslHandshake v1");
  protocol::SaslHandshakeResponse response;
  for (const auto& enabled : listener_.options().max_session) response.mechanisms.push_back(enabled.first);
  const std::string name(request->mechanism);
  if (!listener_.options().max_session.contains(name)) {
    response.error_code = static_cast<int16_t>(ErrorCode::kUnsupportedSaslMechanism);
    return fail(std::move(turn.responder),
                fmt::format("the mechanism {} is not in sasl.enabled.mechanisms", quote(name)),
                turn.encode(response));
  }
  if (identity_ && name != mechanism_name_) {
    changed_mechanism_ = {"the client changed to the mechanism " + name,
                          fmt::format("SASL mechanism '{}' requested by client is not supported for "
                                      "re-authentication of mechanism '{}'",
                                      name, mechanism_name_)};
  } else {
    mechanism_name_ = name;
  }
  state_ = State::kExchange;
  raw_tokens_ = turn.version == 0;
  listener_.start(
      name, shared_.lane,
      lifetime_.guard([this, responder = std::move(turn.responder), encoded = turn.encode(response)](
                          std::unique_ptr<sasl::ServerMechanism> mechanism) mutable {
        mechanism_ = std::move(mechanism);
        responder.send(std::move(encoded));
      }));
}

void SaslSession::handle_token(Turn turn) {
  if (raw_tokens_) {
    std::string token(as_text(turn.frame));
    return step(std::move(turn), std::move(token));
  }
  if (!has_api_key(turn.frame, protocol::SaslAuthenticateRequest::kApiKey)) {
    const std::string name = request_name(turn.frame);
    std::optional<api::Response> response;
    if (has_api_key(turn.frame, protocol::SaslHandshakeRequest::kApiKey) &&
        turn.decode<protocol::SaslHandshakeRequest>()) {
      protocol::SaslHandshakeResponse refusal;
      refusal.error_code = static_cast<int16_t>(ErrorCode::kIllegalSaslState);
      response = turn.encode(refusal);
    }
    return fail(std::move(turn.responder),
                fmt::format("it sent a request of type {} in place of SaslAuthenticate", name),
                std::move(response));
  }
  const auto request = turn.decode<protocol::SaslAuthenticateRequest>();
  if (!request) return fail(std::move(turn.responder), "its SaslAuthenticate request is malformed");
  std::string token(as_text(request->auth_bytes));
  step(std::move(turn), std::move(token));
}

void SaslSession::step(Turn turn, std::string token) {
  turn.frame = {};
  if (changed_mechanism_) return reject(std::move(turn), *changed_mechanism_);
  const WallMs now = shared_.lane.clock().wall_ms();
  if (!mechanism_->blocks()) return stepped(std::move(turn), mechanism_->step(token, now));
  if (shared_.steps.is_full())
    return reject(std::move(turn), {.cause = "too many other exchanges are waiting", .retriable = true});
  auto result = std::make_shared<sasl::ServerResult>();
  last_step_ = shared_.steps.add([result, mechanism = mechanism_, token = std::move(token),
                                  now] { *result = mechanism->step(token, now); },
                                 lifetime_.guard([this, result, turn = std::move(turn)]() mutable {
                                   stepped(std::move(turn), std::move(*result));
                                 }));
}

void SaslSession::stepped(Turn turn, sasl::ServerResult result) {
  if (!result) return reject(std::move(turn), result.error());
  if (result->identity && is_revoked(*result->identity))
    return reject(std::move(turn),
                  {.cause = "the credential has changed during the exchange", .retriable = true});
  if (result->identity && identity_ && result->identity->name != identity_->name) {
    return reject(
        std::move(turn),
        {fmt::format("user {} tried to become {}", quote(identity_->name), quote(result->identity->name)),
         fmt::format("Cannot change principals during re-authentication from User.{}: User.{}",
                     identity_->name.substr(0, 1000), result->identity->name.substr(0, 1000))});
  }
  protocol::SaslAuthenticateResponse response;
  if (result->identity) response.session_lifetime_ms = to_ms(begin_session(*std::move(result->identity)));
  if (raw_tokens_ && !result->response) return turn.responder.send_nothing();
  const std::string token = std::move(result->response).value_or("");
  response.auth_bytes = as_bytes(token);
  turn.responder.send(raw_tokens_ ? raw_token_response(token) : turn.encode(response));
}

// Returns the session's lifetime, or zero if it has no limit.
Duration SaslSession::begin_session(sasl::Identity identity) {
  ++(identity_ ? counts_.reauthenticated : counts_.succeeded);
  std::optional<Duration> lifetime;
  if (const Duration max = listener_.options().max_session.at(mechanism_name_); max > Duration::zero())
    lifetime = max;
  if (identity.expires) {
    const int64_t left_ms =
        std::max<int64_t>(ms_between(shared_.lane.clock().wall_ms(), *identity.expires), 0);
    lifetime = std::min(lifetime.value_or(kForever), from_ms(left_ms));
  }
  expires_ = lifetime ? std::optional(shared_.lane.clock().now() + *lifetime) : std::nullopt;
  connection_.authenticated({.name = identity.name, .token_authenticated = identity.token_authenticated});
  audit_login(shared_.audit, connection_.client(), client_id_, mechanism_name_);
  identity_ = std::move(identity);
  state_ = State::kSession;
  mechanism_.reset();
  timer_.cancel();
  return lifetime.value_or(Duration::zero());
}

void SaslSession::reject(Turn turn, const sasl::Rejection& rejection) {
  if (raw_tokens_ || rejection.retriable) return fail(std::move(turn.responder), rejection.cause);
  const std::string message =
      !rejection.for_client.empty()
          ? rejection.for_client
          : fmt::format("Authentication failed during {} due to invalid credentials with SASL mechanism {}",
                        activity(), mechanism_name_);
  protocol::SaslAuthenticateResponse response;
  response.error_code = static_cast<int16_t>(ErrorCode::kSaslAuthenticationFailed);
  response.error_message = message;
  fail(std::move(turn.responder), rejection.cause, turn.encode(response));
}

void SaslSession::fail(api::Responder responder, std::string_view cause,
                       std::optional<api::Response> response) {
  ++(identity_ ? counts_.reauthentications_failed : counts_.failed);
  state_ = State::kFailed;
  mechanism_.reset();
  const std::string reason = fmt::format("SASL {}{}{} failed: {}", activity(),
                                         mechanism_name_.empty() ? "" : " with ", mechanism_name_, cause);
  if (!mechanism_name_.empty())  // otherwise the client has tried no credentials
    audit_login(shared_.audit, connection_.client(), client_id_, mechanism_name_, reason);
  timer_ = shared_.lane.after(listener_.options().failure_delay,
                              [responder = std::move(responder), response = std::move(response)]() mutable {
                                response ? responder.send(*std::move(response)) : responder.send_nothing();
                              });
  connection_.stop_reading(reason);
}

}  // namespace moldau::net
