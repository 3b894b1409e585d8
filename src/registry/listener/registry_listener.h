// RegistryListener: the registry's HTTP port. It finds out who is calling, and passes each request on to the registry.
// Owner: one data lane. The control lane calls the public methods, and their callbacks run there.
#pragma once
#include <map>
#include <optional>

#include "http/server/server.h"
#include "ports/registry.h"
#include "registry/listener/http_login.h"

namespace moldau::registry {

class RegistryListener final : private http::Handler {
 public:
  struct Parts {
    io::Runtime& runtime;
    io::Lane& lane;  // on which `registry` responds
    ports::RegistryPort& registry;
    ports::ImagesPort& images;
    audit::AuditLog* audit;  // may be null
    // Of the broker listener whose TLS and users apply.
    std::string name;
    io::Transport& transport;
    net::SaslListener* mechanisms;  // null: it has no SASL
    size_t max_connections;
  };

  explicit RegistryListener(Parts parts);

  // Before listen(). `reason` is empty for an address that may use the registry.
  void refuse_where(std::function<std::string(std::string_view peer)> reason) {
    refuses_ = std::move(reason);
  }
  void listen(io::Endpoint at, std::function<void(io::IoResult<io::Endpoint>)> done);
  // Until then, the node is starting, and closes each connection. After a 503, Java's client would not try its other URLs.
  void open();
  void stop();

 private:
  std::optional<http::Response> check(const http::Request& request) override;
  void handle(http::Request request, Done done) override;
  http::Response refusal(int status, std::string message) const override;
  void execute(uint64_t number, http::Request request, ports::Client client);
  void respond(uint64_t number, http::Response response);

  const Parts p_;
  std::function<std::string(std::string_view)> refuses_;
  std::optional<HttpLogin> login_;
  http::Server server_;
  std::map<uint64_t, Done> pending_;  // each holds a connection, which must not leave the lane
  uint64_t last_request_ = 0;
};

}  // namespace moldau::registry
