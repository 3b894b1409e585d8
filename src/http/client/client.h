// Client: HTTP/1.1 requests over a Transport. For HTTPS, give it a TLS transport. It follows no redirects.
//
// Invariants
//   clean reuse   A connection has one request at a time. It is reused only after a complete response with nothing behind it,
//                 and never after a status 5xx.
//   safe retry    Only GET and HEAD are sent again, once, if a reused connection fails before the response begins.
//   backpressure  The client holds one part of a streamed body at a time.
// Owner: its lane, where all callbacks run. Requests may outlive the client, but not the transport.
#pragma once
#include <functional>
#include <memory>

#include "http/http.h"
#include "io/transport.h"

namespace moldau::http {

struct ClientOptions {
  size_t max_idle_connections = 0;  // 0: each request asks the server to close the connection
  Duration idle_timeout = std::chrono::seconds(15);
};

struct ClientRequest {
  io::Endpoint to;
  std::string method = "GET";
  std::string target;           // the path and the query, escaped
  std::vector<Header> headers;  // Host is `to`, unless it is given here
  std::string body;
  // This many bytes follow `body`. Each call of `source` delivers the next part, at once or later.
  uint64_t streamed_bytes = 0;
  std::function<void(std::function<void(std::string)> deliver)> source;
  // If set, it gets the body of a 2xx response in parts, and calls `resume` after each, at once or later.
  std::function<void(const Response& head, std::string part, io::Task resume)> sink;
  Duration timeout = std::chrono::seconds(30);  // from send() to the end of the response
  uint64_t max_response_bytes = 256 << 20;      // with the head, without the parts that `sink` gets
  // The longest wait for the server to accept or send further bytes. Waiting for `source` or `sink` does not count.
  std::optional<Duration> stall_timeout;
  uint64_t min_progress_bytes = 1;  // the waits add up until so many bytes have moved
};

struct ClientError {
  enum class Kind { kConnect, kSend, kNoResponse, kIncomplete, kNotHttp, kSpeaksTls, kTooLarge, kTimeout };
  Kind kind = Kind::kConnect;
  std::string message;
  std::optional<io::IoError> read_error;
  bool is_tls_failure = false;  // with kConnect: the handshake was rejected
};
using ClientResult = std::expected<Response, ClientError>;

class Client {
 public:
  using Done = std::move_only_function<void(ClientResult)>;

  Client(io::Lane& lane, io::Transport& transport, ClientOptions options = {});

  // `done` runs once, later. Destroying the result, also in a callback, cancels the request.
  [[nodiscard]] std::shared_ptr<void> send(ClientRequest request, Done done);

 private:
  struct Pool;
  class Exchange;
  std::shared_ptr<Pool> pool_;
};

}  // namespace moldau::http
