#include "api/request_text.h"

#include <fmt/format.h>

#include "protocol/frame.h"

namespace moldau::api {

std::string request_text(Bytes frame, std::shared_ptr<const ports::Client> from) {
  protocol::Decoder in(frame);
  const auto head = protocol::decode_request_header(in);
  if (!head) return "a malformed request from " + from->address.text();
  const ports::RequestContext context{.client = std::move(from),
                                      .client_id = std::string(head->header.client_id.value_or(""))};
  return fmt::format("{} v{} request (correlation id {}) from {}", head->api->name,
                     head->header.request_api_version, head->header.correlation_id, context.sender_text());
}

}  // namespace moldau::api
