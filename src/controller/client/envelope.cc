#include "controller/client/envelope.h"

#include "io/ip_address.h"
#include "protocol/frame.h"
#include "protocol/messages/envelope.h"

namespace moldau {

void write_envelope(Bytes request, const ports::Client& client, int16_t version, protocol::Encoder& out) {
  const std::string address = io::address_bytes(client.address.host).value_or(std::string(4, '\0'));
  const std::string principal = client.principal.serialize();
  protocol::EnvelopeRequest envelope;
  envelope.request_data = request;
  envelope.request_principal = as_bytes(principal);
  envelope.client_host_address = as_bytes(address);
  protocol::encode(envelope, version, out);
}

Buffer encode_as_client(const protocol::AnyMessage& request, const ports::RequestContext& context) {
  const protocol::MessageInfo& info = request.info();
  const int16_t version = context.version;
  const protocol::ApiInfo& api = protocol::api_info(static_cast<protocol::ApiKey>(info.key));
  protocol::Encoder out;
  out.i16(info.key);
  out.i16(version);
  out.i32(context.correlation_id);
  out.string(false, context.client_id);  // not compact in any header version
  if (protocol::request_header_version(api, version) >= 2) out.uvarint(0);
  protocol::encode(info, request.get(), version, out);
  return out.take().bytes;
}

Result<Buffer> open_envelope_answer(const Buffer& frame, size_t body, int16_t version) {
  protocol::Decoder in(Bytes(frame).subspan(body));
  protocol::EnvelopeResponse envelope;
  if (auto decoded = protocol::decode(in, version, envelope); !decoded)
    return fail(ErrorCode::kCorruptMessage, std::move(decoded.error().message));
  if (envelope.error_code != 0)
    return fail(static_cast<ErrorCode>(envelope.error_code), "the controller rejected the Envelope");
  if (!envelope.response_data) return fail(ErrorCode::kCorruptMessage, "the Envelope response has no data");
  const auto at = static_cast<size_t>(envelope.response_data->data() - frame.data());
  return frame.slice(at, envelope.response_data->size());
}

}  // namespace moldau
