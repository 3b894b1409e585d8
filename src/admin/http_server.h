// HttpServer: HTTP/1.1 for machines that watch the node: GET and HEAD, answers of known length, connections kept. Small
// limits, because nobody but an operator's tools speaks to it.
//
// Owner: the lane that it was made with.
#pragma once
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>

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

  // `descriptors`: lowers the number of connections below kMostConnections.
  HttpServer(io::Lane& lane, HttpHandler& handler, size_t descriptors = kMostConnections);
  ~HttpServer();

  io::IoResult<io::Endpoint> listen(io::Transport& transport, const io::Endpoint& at);
  void close();

 private:
  class Connection;
  io::Lane& lane_;
  HttpHandler& handler_;
  size_t max_connections_;
  std::unique_ptr<io::Listener> listener_;
  std::list<std::shared_ptr<Connection>> connections_;
};

}  // namespace moldau::admin
