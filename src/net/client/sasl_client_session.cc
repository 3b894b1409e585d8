#include "net/client/sasl_client_session.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <limits>
#include <utility>

#include "base/escape.h"
#include "protocol/frame.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"

namespace moldau::net {
namespace {

constexpr int16_t kSaslVersion = 1;  // of both APIs; Kafka has it since 2.2
constexpr int32_t kSaslCorrelationId = std::numeric_limits<int32_t>::max();
constexpr int64_t kRenewPercent = 85;
constexpr size_t kMaxServerText = 500;

std::string client_id_of(Bytes frame) {
  protocol::Decoder in(frame);
  in.i32();  // the length
  const auto head = protocol::decode_request_header(in);
  return head ? std::string(head->header.client_id.value_or("")) : std::string();
}

}  // namespace

void SaslClientSession::hold(Held request) {
  if (client_id_.empty()) client_id_ = client_id_of(request.frame);
  held_bytes_ += request.frame.size();
  held_.push_back(std::move(request));
  if (std::exchange(authenticating_, true)) return;
  const auto connection = connection_.shared_from_this();  // a failure may release it
  starting_ = transport_.start(
      lane_, server_, lifetime_.guard([this](Result<std::unique_ptr<sasl::ClientMechanism>> mechanism) {
        handshake(std::move(mechanism));
      }));
}

std::deque<SaslClientSession::Held> SaslClientSession::stop() {
  lifetime_.end();
  held_bytes_ = 0;
  return std::exchange(held_, {});
}

template <class Response, class Request, class Then>
void SaslClientSession::send(const Request& request, Then then) {
  const auto frame = protocol::encode_request(request, kSaslVersion, kSaslCorrelationId, client_id_);
  if (!frame) return deny(frame.error().message);
  last_sent_ = lane_.clock().now();
  const auto connection = connection_.shared_from_this();
  connection->transmit(frame->bytes, true, lifetime_.guard([this, then](const io::IoResult<Buffer>& answer) {
    if (!answer) return;
    protocol::Decoder in(*answer);
    Response response;
    if (in.i32() != kSaslCorrelationId || !protocol::decode(in, kSaslVersion, response))
      return deny("the server's response is malformed");
    then(response);
  }));
}

void SaslClientSession::handshake(Result<std::unique_ptr<sasl::ClientMechanism>> mechanism) {
  if (!mechanism) return deny(mechanism.error().message);
  mechanism_ = *std::move(mechanism);
  protocol::SaslHandshakeRequest request;
  request.mechanism = transport_.mechanism();
  send<protocol::SaslHandshakeResponse>(request, [this](const protocol::SaslHandshakeResponse& response) {
    const auto code = static_cast<ErrorCode>(response.error_code);
    if (code == ErrorCode::kNone) return step({});
    if (code == ErrorCode::kUnsupportedSaslMechanism)
      return deny(fmt::format("{}{}", kEnabledMechanismsPrefix, fmt::join(response.mechanisms, ", ")));
    if (!renew_at_) return deny("the listener does not use SASL");
    // Servers allow one re-authentication a second. A new connection can authenticate at once.
    connection_.close({io::IoError::Kind::kClosed, server_.text() + " refused to re-authenticate"});
  });
}

void SaslClientSession::step(std::string challenge) {
  if (!mechanism_->blocks()) return stepped(mechanism_->step(challenge));
  transport_.pool().call(
      lane_,
      [mechanism = mechanism_, challenge = std::move(challenge),
       session = lifetime_.watch()]() -> sasl::ClientResult {
        if (!session.alive()) return sasl::login_failed("the connection has ended");
        return mechanism->step(challenge);
      },
      lifetime_.guard([this](sasl::ClientResult result) { stepped(std::move(result)); }));
}

void SaslClientSession::stepped(sasl::ClientResult result) {
  if (!result) return deny(result.error().message);
  if (!*result) return release();
  protocol::SaslAuthenticateRequest request;
  request.auth_bytes = as_bytes(**result);
  send<protocol::SaslAuthenticateResponse>(
      request, [this](const protocol::SaslAuthenticateResponse& response) {
        if (const auto code = static_cast<ErrorCode>(response.error_code); code != ErrorCode::kNone)
          return deny(response.error_message.value_or(error_name(code)));
        session_lifetime_ms_ = response.session_lifetime_ms;
        step(std::string(as_text(response.auth_bytes)));
      });
}

void SaslClientSession::release() {
  const auto connection = connection_.shared_from_this();
  mechanism_.reset();
  renew_at_ = last_sent_ +
              (session_lifetime_ms_ > 0 ? from_ms(session_lifetime_ms_) / 100 * kRenewPercent : kForever);
  while (!held_.empty()) {  // an answer may add requests, or close the connection
    Held request = std::move(held_.front());
    held_.pop_front();
    held_bytes_ -= request.frame.size();
    connection->transmit(request.frame, request.answered, std::move(request.answer));
  }
  authenticating_ = false;
}

void SaslClientSession::deny(std::string_view why) {
  const auto connection = connection_.shared_from_this();
  std::string message = fmt::format("SASL authentication with {} at {} failed: {}", transport_.mechanism(),
                                    server_.text(), escape_controls(why.substr(0, kMaxServerText)));
  transport_.report_failure(message);
  connection->close({io::IoError::Kind::kSasl, std::move(message)});
}

}  // namespace moldau::net
