// The response that reports one error for a whole request, like Kafka's getErrorResponse: at the top level, on every topic,
// partition or resource that the request names, or both. The `echo` and `error` attributes in schema/api say which, and the
// schema compiler writes the code.
#pragma once
#include "base/result.h"
#include "protocol/message.h"

namespace moldau::protocol {

// `response` has its defaults. Afterwards its views point into `request` and `error`. An empty message is sent as null.
void fill_error_response(ApiKey key, const void* request, int16_t version, const Error& error,
                         void* response);

template <Message Request>
typename Request::Response error_response(const Request& request, int16_t version, const Error& error) {
  typename Request::Response response;
  fill_error_response(Request::kApiKey, &request, version, error, &response);
  return response;
}

}  // namespace moldau::protocol
