// Server: HTTP/1.1 with responses of known length and persistent connections.
//
// 1. A new connection at the limit replaces the one that has waited longest for a request.
// 2. A body is buffered only after the handler has accepted the head. Large bodies share max_buffered_bytes.
// 3. A head and a body each have a deadline that further bytes do not extend.
// 4. Application requests occupy at most three quarters of the connections, so that probes and scrapes get the rest.
// 5. Their unsent responses share max_unsent_bytes. A further one closes the connections that have read nothing for longest.
//
// Owner: the lane that it was made with. Any thread may call set_accepting().
#pragma once
#include <atomic>
#include <list>
#include <memory>
#include <utility>

#include "http/server/handler.h"
#include "io/transport.h"

namespace moldau::http {

struct ServerOptions {
  size_t max_connections = 64;
  uint32_t max_head_bytes = 8 << 10;
  size_t max_body_bytes = 4 << 20;
  size_t small_body_bytes = 64 << 10;  // does not count towards max_buffered_bytes
  size_t max_buffered_bytes = 16 << 20;
  size_t max_unsent_bytes = 32 << 20;
  Duration idle_timeout = std::chrono::seconds(75);
  Duration body_timeout = std::chrono::seconds(30);
};

enum class Traffic {
  kMonitoring,   // probes and scrapes: GET and HEAD without a body
  kApplication,  // any method, with bodies
};

class Server {
 public:
  Server(io::Lane& lane, const ServerOptions& options) : lane_(lane), options_(options) {}
  ~Server();

  // A request goes to the last added handler that serves its path. The handler outlives the connections.
  void add(Handler& handler, Traffic traffic) { handlers_.emplace_front(&handler, traffic); }
  // It sees each request before the handlers, and returns a refusal or nothing.
  using Guard = std::function<std::optional<Response>(const Request&)>;
  void set_guard(Guard guard) { guard_ = std::move(guard); }
  io::IoResult<io::Endpoint> listen(io::Transport& transport, const io::Endpoint& at);
  // While it is false, the port stays bound, but each new connection is closed at once.
  void set_accepting(bool is_accepting) { is_accepting_ = is_accepting; }
  void close();

 private:
  class Connection;
  bool make_room();  // false: every connection is busy
  void close_slow_readers(const Connection& newest);

  io::Lane& lane_;
  const ServerOptions options_;
  std::list<std::pair<Handler*, Traffic>> handlers_;
  Guard guard_;
  size_t buffered_bytes_ = 0;
  size_t application_requests_ = 0;  // being handled or responded to
  std::atomic<bool> is_accepting_ = true;
  std::unique_ptr<io::Listener> listener_;
  std::list<std::shared_ptr<Connection>> connections_;  // the one that has waited longest is first
};

}  // namespace moldau::http
