// What a client gets in place of the true response when a fault rule fires.
#pragma once
#include <memory>
#include <optional>

#include "api/call.h"

namespace moldau::server {

struct DecodedRequest {
  api::Request request;
  const protocol::ApiInfo* api;
  int16_t version;
  int32_t correlation_id;
  std::string_view client_id;
  size_t body_position;
  std::unique_ptr<protocol::AnyMessage> body;

  api::Call call(api::Responder responder) const {
    return {*api, version, correlation_id, client_id, body_position, request, std::move(responder)};
  }
};
// None: the dispatcher refuses it anyway.
std::optional<DecodedRequest> decode_request(const api::Request& request);

struct FaultTopic {
  std::string_view name;   // empty: all
  std::optional<Uuid> id;  // none: it does not exist

  bool is(std::string_view other_name, const Uuid& other_id) const {
    return name.empty() || name == other_name || id == other_id;
  }
};

// False: the response would have no place for the error.
bool can_fail(const DecodedRequest& request, ErrorCode error);
// Clients put several topics into one Produce, Fetch or Metadata request, so there only `topic` fails. Others fail as a whole.
void fail_request(const DecodedRequest& request, api::Responder responder, ErrorCode error,
                  const FaultTopic& topic, api::RequestHandler& next);
// Lets `next` carry the request out, and then closes the connection.
void drop_response(const DecodedRequest& request, api::Responder responder, api::RequestHandler& next);

}  // namespace moldau::server
