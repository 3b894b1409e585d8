#include "api/request_text.h"

#include <fmt/format.h>

#include "ports/client_text.h"
#include "protocol/frame.h"

namespace moldau::api {

std::string request_text(Bytes frame, const io::Endpoint& from) {
  protocol::Decoder in(frame);
  const auto head = protocol::decode_request_header(in);
  if (!head) return "a malformed request from " + from.text();
  return fmt::format("{} v{} request (correlation id {}) from {}", head->api->name,
                     head->header.request_api_version, head->header.correlation_id,
                     ports::client_text(head->header.client_id.value_or(""), from));
}

}  // namespace moldau::api
