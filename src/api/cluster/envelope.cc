#include "api/cluster/envelope.h"

#include <memory>

#include "api/dispatcher.h"
#include "api/request_text.h"
#include "api/services.h"
#include "io/ip_address.h"
#include "protocol/data/default_principal_data.h"
#include "protocol/frame.h"
#include "protocol/messages/envelope.h"

namespace moldau::api {
namespace {

using protocol::EnvelopeRequest;
using protocol::EnvelopeResponse;

void reply_error(Call& call, ErrorCode error) {
  EnvelopeResponse response;
  response.error_code = static_cast<int16_t>(error);
  call.reply(response);
}

// Where the answer of the request inside goes: into the envelope's answer.
class InEnvelope final : public ResponseSink {
 public:
  explicit InEnvelope(Call call) : call_(std::move(call)) {}

  void send(uint64_t, Response answer) override {
    if (answer.not_controller) return reply_error(call_, ErrorCode::kNotController);
    EnvelopeResponse response;
    response.response_data = Bytes(answer.bytes).subspan(kLength);
    call_.reply(response);
  }
  void send_nothing(uint64_t) override { reply_error(call_, ErrorCode::kUnknownServerError); }
  // The request can't be read.
  void close(uint64_t, std::string) override { reply_error(call_, ErrorCode::kUnsupportedVersion); }

 private:
  static constexpr size_t kLength = 4;  // in front of an answer, for net
  Call call_;
};

Status check_principal(const EnvelopeRequest& envelope) {
  if (!envelope.request_principal) return fail(ErrorCode::kPrincipalDeserializationFailure);
  protocol::Decoder in(*envelope.request_principal);
  protocol::DefaultPrincipalData principal;
  if (!protocol::decode_framed(in, principal)) return fail(ErrorCode::kPrincipalDeserializationFailure);
  return {};
}

// The header of the request inside. Errors: as Kafka tells them to the broker that passed it on.
Result<protocol::RequestHead> read_head(const EnvelopeRequest& envelope) {
  protocol::Decoder in(envelope.request_data);
  auto head = protocol::decode_request_header(in);
  if (!head) return fail(ErrorCode::kUnsupportedVersion, std::move(head.error().message));
  if (!head->api->forwardable) return fail(ErrorCode::kInvalidRequest);
  return head;
}

}  // namespace

void handle_envelope(Services& services, Call call) {
  const auto envelope = call.decode<EnvelopeRequest>();
  if (!envelope) return;
  if (const auto known = check_principal(*envelope); !known) return reply_error(call, known.error().code);
  const auto address = io::address_text(envelope->client_host_address);
  if (!address) return reply_error(call, ErrorCode::kInvalidRequest);
  const auto head = read_head(*envelope);
  if (!head) return reply_error(call, head.error().code);
  if (!find_route(call.kind(), static_cast<int16_t>(head->api->key)))
    return reply_error(call, ErrorCode::kUnsupportedVersion);

  const auto at = static_cast<size_t>(envelope->request_data.data() - call.frame().data());
  Request inside;
  inside.frame = call.take_frame().slice(at, envelope->request_data.size());
  inside.peer = std::make_shared<Peer>(call.peer());
  inside.peer->address = {*address, 0};
  inside.lane = &call.lane();
  inside.received = call.received();
  inside.from_envelope = true;
  if (io::Logger& logger = services.runtime.logger(); logger.enabled(io::Level::kDebug, "api"))
    logger.debug("api", "the Envelope from " + call.peer().address.text() + " contains a " +
                            request_text(inside.frame, inside.peer->address));
  io::Lane& lane = call.lane();
  Dispatcher(services, call.kind())
      .handle(std::move(inside), Responder(std::make_shared<InEnvelope>(std::move(call)), 0, lane));
}

}  // namespace moldau::api
