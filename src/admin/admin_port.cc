#include "admin/admin_port.h"

#include <algorithm>

namespace moldau::admin {

AdminPort::AdminPort(io::Runtime& runtime, http::Handler& monitoring, size_t descriptors)
    : lane_(runtime.admin_lane()),
      control_(runtime.control_lane()),
      monitoring_(monitoring),
      server_(lane_, {.max_connections = std::min(descriptors, http::ServerOptions().max_connections)}) {}

void AdminPort::listen(io::Transport& transport, io::Endpoint at, http::Handler* console,
                       std::function<void(io::IoResult<io::Endpoint>)> done) {
  lane_.run([this, &transport, at = std::move(at), console, done = std::move(done)]() mutable {
    console_ = console;
    server_.add(*this, http::Traffic::kMonitoring);
    if (console) server_.add(*console, http::Traffic::kApplication);
    control_.run([bound = server_.listen(transport, at), done = std::move(done)] { done(bound); });
  });
}

void AdminPort::stop(io::Task done) {
  lane_.run([this, done = std::move(done)]() mutable {
    server_.close();
    if (console_) console_->close();
    pending_.clear();
    control_.run(std::move(done));
  });
}

void AdminPort::handle(http::Request request, Done done) {
  pending_.emplace(++last_request_, std::move(done));
  control_.run([this, id = last_request_, request = std::move(request)]() mutable {
    monitoring_.handle(std::move(request), [this, id](http::Response response) {
      lane_.run([this, id, response = std::move(response)]() mutable {
        if (auto pending = pending_.extract(id)) pending.mapped()(std::move(response));
      });
    });
  });
}

}  // namespace moldau::admin
