// HttpServer: HTTP/1.1 for the admin port, with responses of known length and persistent connections. An HttpHandler serves GET
// and HEAD without a body. The paths of an HttpApplication may also have other methods and bodies.
//
// 1. A new connection at the limit replaces the one that has waited longest for a request.
// 2. A body is buffered only after the application has accepted the head. Large bodies share kMaxBufferedBytes.
// 3. A head and a body each have a deadline that further bytes do not extend.
// 4. The application's requests occupy at most three quarters of the connections, so that probes and scrapes get the rest.
// 5. Its unsent responses share kMaxUnsentBytes. A further one closes the connections that have read nothing for longest.
//
// Owner: the lane that it was made with.
#pragma once
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>

#include "admin/http_application.h"
#include "http/http.h"
#include "io/transport.h"

namespace moldau::admin {

// The value of `key` in a query, not decoded: topic names and numbers need no escapes. Empty if it is missing.
std::string_view query_value(std::string_view query, std::string_view key);

class HttpHandler {
 public:
  virtual ~HttpHandler() = default;
  using Done = std::move_only_function<void(http::Response)>;
  // On the server's lane; `done` there too, at once or later, once. `query`: what follows the path's '?'. Both are valid
  // during the call.
  virtual void get(std::string_view path, std::string_view query, Done done) = 0;
};

class HttpServer {
 public:
  static constexpr size_t kMostConnections = 64;
  static constexpr size_t kLongestHead = 8 << 10;
  static constexpr Duration kMostIdle = std::chrono::seconds(75);
  static constexpr Duration kBodyTimeout = std::chrono::seconds(30);
  static constexpr size_t kMaxBodyBytes = 4 << 20;
  static constexpr size_t kSmallBodyBytes = 64 << 10;  // does not count towards kMaxBufferedBytes
  static constexpr size_t kMaxBufferedBytes = 16 << 20;
  static constexpr size_t kMaxUnsentBytes = 32 << 20;

  // `descriptors`: lowers the number of connections below kMostConnections.
  HttpServer(io::Lane& lane, HttpHandler& handler, size_t descriptors = kMostConnections);
  ~HttpServer();

  void set_application(HttpApplication& application) { application_ = &application; }
  io::IoResult<io::Endpoint> listen(io::Transport& transport, const io::Endpoint& at);
  void close();

 private:
  class Connection;
  bool make_room();  // false: every connection is busy
  void close_slow_readers(const Connection& newest);

  io::Lane& lane_;
  HttpHandler& handler_;
  HttpApplication* application_ = nullptr;
  size_t max_connections_;
  size_t buffered_bytes_ = 0;
  size_t application_requests_ = 0;  // being handled or responded to
  std::unique_ptr<io::Listener> listener_;
  std::list<std::shared_ptr<Connection>> connections_;  // the one that has waited longest is first
};

}  // namespace moldau::admin
