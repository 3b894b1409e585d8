// HttpApplication: the part of the admin port that needs whole requests, with headers, bodies and the client's address.
// Owner: the lane of the HttpServer.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "http/http.h"

namespace moldau::admin {

struct HttpRequest {
  http::RequestHead head;
  std::string peer;  // an IP address
  std::string body;
};

class HttpApplication {
 public:
  virtual ~HttpApplication() = default;
  using Done = std::move_only_function<void(http::Response)>;

  virtual bool serves(std::string_view path) const = 0;
  // Called before the body is read. Returns the refusal, or nothing if the request may go on.
  virtual std::optional<http::Response> check(const HttpRequest& request) = 0;
  // Calls `done` once, at once or later, but not after the server is destroyed.
  virtual void handle(HttpRequest request, Done done) = 0;
  // The server's own refusal of a request for the application, in the application's format.
  virtual http::Response refusal(int status, std::string message) const = 0;
  // The port is closed. Responses that are still outstanding may be dropped.
  virtual void close() = 0;
};

}  // namespace moldau::admin
