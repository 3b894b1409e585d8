#include "api/security/sasl.h"

#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"

namespace moldau::api {

void handle_sasl_handshake(Services& /*services*/, Call call) {
  if (!call.decode<protocol::SaslHandshakeRequest>()) return;
  protocol::SaslHandshakeResponse response;
  response.error_code = static_cast<int16_t>(ErrorCode::kIllegalSaslState);
  call.reply(response);
}

void handle_sasl_authenticate(Services& /*services*/, Call call) {
  if (!call.decode<protocol::SaslAuthenticateRequest>()) return;
  protocol::SaslAuthenticateResponse response;
  response.error_code = static_cast<int16_t>(ErrorCode::kIllegalSaslState);
  response.error_message = "SaslAuthenticate request received after successful authentication";
  call.reply(response);
}

}  // namespace moldau::api
