#include "ports/request_context.h"

#include "base/quote.h"
#include "protocol/data/default_principal_data.h"
#include "protocol/frame.h"

namespace moldau::ports {

std::string Principal::serialize() const {
  protocol::Encoder out;
  protocol::encode_framed(protocol::DefaultPrincipalData{type, name, token_authenticated},
                          protocol::DefaultPrincipalData::kVersions.last, out);
  return std::string(as_text(out.view()));
}

Result<Principal> Principal::deserialize(Bytes bytes) {
  protocol::Decoder in(bytes);
  protocol::DefaultPrincipalData data;
  if (!protocol::decode_framed(in, data)) return fail(ErrorCode::kPrincipalDeserializationFailure);
  return Principal{std::string(data.type), std::string(data.name), data.token_authenticated};
}

std::string RequestContext::sender_text() const {
  if (!client) return "this node";
  const io::Endpoint& address = client->address;
  return "client " + quote(client_id) + " at " + (address.port == 0 ? address.host : address.text());
}

}  // namespace moldau::ports
