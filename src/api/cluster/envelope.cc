#include "api/cluster/envelope.h"

#include <memory>

#include "api/dispatcher.h"
#include "api/request_text.h"
#include "api/services.h"
#include "io/ip_address.h"
#include "protocol/frame.h"
#include "protocol/messages/envelope.h"

namespace moldau::api {
namespace {

using protocol::EnvelopeRequest;
using protocol::EnvelopeResponse;

// Where the answer of the request inside goes: into the envelope's answer.
class InEnvelope final : public ResponseSink {
 public:
  explicit InEnvelope(Call call) : call_(std::move(call)) {}

  void send(uint64_t, Response answer) override {
    if (answer.not_controller) return call_.refuse_whole({ErrorCode::kNotController});
    EnvelopeResponse response;
    response.response_data = Bytes(answer.bytes).subspan(kLength);
    call_.reply(response);
  }
  void send_nothing(uint64_t) override { call_.refuse_whole({ErrorCode::kUnknownServerError}); }
  // The request can't be read.
  void close(uint64_t, std::string) override { call_.refuse_whole({ErrorCode::kUnsupportedVersion}); }

 private:
  static constexpr size_t kLength = 4;  // in front of an answer, for net
  Call call_;
};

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
  auto principal = ports::Principal::deserialize(envelope->request_principal.value_or(Bytes{}));
  if (!principal) return call.refuse_whole(principal.error());
  const auto address = io::address_text(envelope->client_host_address);
  if (!address) return call.refuse_whole({ErrorCode::kInvalidRequest});
  const auto head = read_head(*envelope);
  if (!head) return call.refuse_whole({head.error().code});
  if (!find_route(call.kind(), static_cast<int16_t>(head->api->key)))
    return call.refuse_whole({ErrorCode::kUnsupportedVersion});

  const auto at = static_cast<size_t>(envelope->request_data.data() - call.frame().data());
  Request inside;
  inside.frame = call.take_frame().slice(at, envelope->request_data.size());
  inside.client = std::make_shared<ConnectedClient>(call.client());
  inside.client->principal = std::move(*principal);
  inside.client->address = {*address, 0};
  inside.lane = &call.lane();
  inside.received = call.received();
  inside.from_envelope = true;
  if (io::Logger& logger = services.runtime.logger(); logger.enabled(io::Level::kDebug, "api"))
    logger.debug("api", "the Envelope from " + call.client().address.text() + " contains a " +
                            request_text(inside.frame, inside.client));
  io::Lane& lane = call.lane();
  Dispatcher(services, call.kind())
      .handle(std::move(inside), Responder(std::make_shared<InEnvelope>(std::move(call)), 0, lane));
}

}  // namespace moldau::api
