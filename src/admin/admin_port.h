// AdminPort: the sockets of the admin port, with TLS, HTTP and the console, on the admin lane. The monitoring routes read the
// control lane's state, so each of their requests goes there as a task.
// Owner: the admin lane. The control lane calls the public methods, and their callbacks run there.
#pragma once
#include <map>

#include "http/server/server.h"
#include "io/runtime.h"

namespace moldau::admin {

class AdminPort final : private http::Handler {
 public:
  AdminPort(io::Runtime& runtime, http::Handler& monitoring, size_t descriptors);

  void set_guard(http::Server::Guard guard) { server_.set_guard(std::move(guard)); }  // before listen()
  // `console` may be null.
  void listen(io::Transport& transport, io::Endpoint at, http::Handler* console,
              std::function<void(io::IoResult<io::Endpoint>)> done);
  // Closes the console too. No handler gets a request after `done`.
  void stop(io::Task done);

 private:
  void handle(http::Request request, Done done) override;

  io::Lane& lane_;
  io::Lane& control_;
  http::Handler& monitoring_;
  http::Handler* console_ = nullptr;
  http::Server server_;
  std::map<uint64_t, Done> pending_;  // each holds a connection, which must not leave the lane
  uint64_t last_request_ = 0;
};

}  // namespace moldau::admin
