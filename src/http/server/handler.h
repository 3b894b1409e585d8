// Handler: serves some paths of a Server.
// Owner: the lane of the Server.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "http/http.h"

namespace moldau::http {

struct Request {
  RequestHead head;
  std::string peer;  // an IP address
  std::string body;
  std::string certificate_principal = {};  // as io::Socket::peer_principal()
};

inline Response text_response(int status, std::string line) {
  return {status, "text/plain; charset=utf-8", std::move(line) + "\n"};
}

class Handler {
 public:
  virtual ~Handler() = default;
  using Done = std::move_only_function<void(Response)>;

  virtual bool serves(std::string_view /*path*/) const { return true; }
  // For Traffic::kApplication, before the body is read. Returns the refusal, or nothing if the request may go on.
  virtual std::optional<Response> check(const Request& /*request*/) { return std::nullopt; }
  // Calls `done` once, at once or later, but not after the server is destroyed.
  virtual void handle(Request request, Done done) = 0;
  // The server's own refusal of a request for this handler, in the handler's format.
  virtual Response refusal(int status, std::string message) const {
    return text_response(status, std::move(message));
  }
  // For the server's owner to call once the port is closed. Responses that are still outstanding may be dropped.
  virtual void close() {}
};

}  // namespace moldau::http
