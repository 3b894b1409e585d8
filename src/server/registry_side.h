// RegistrySide: a broker's schema registry, with its HTTP listener if the broker has one.
// Owner: the control lane.
#pragma once
#include <functional>
#include <memory>
#include <optional>

#include "api/authorization.h"
#include "ports/controller.h"
#include "ports/images.h"
#include "ports/peer.h"
#include "ports/registry.h"
#include "server/options/node_options.h"
#include "server/security/network_gate.h"
#include "server/security/node_security.h"

namespace moldau {
class Partitions;
struct ImageChange;
namespace audit {
class AuditLog;
}
namespace registry {
class Registry;
class RegistryListener;
}  // namespace registry
}  // namespace moldau

namespace moldau::server {

class RegistrySide {
 public:
  struct Parts {  // all outlive it
    io::Runtime& runtime;
    const NodeOptions& options;
    const NodeSecurity& security;
    const NetworkGate& gate;
    Partitions& partitions;
    ports::ImagesPort& images;
    ports::PeersPort& peers;
    ports::ControllerPort& controller;
    api::Authorization* authorization;  // null: there is no authorizer
    audit::AuditLog* audit;             // null: there is no audit log
    size_t max_connections;
  };

  // Binds the listener; `on_failed` gets the reason if it cannot.
  RegistrySide(const Parts& parts, std::function<void(const Error&)> on_failed);
  ~RegistrySide();

  void apply(const ImageChange& change);  // after the change was applied to the partitions
  void open();                            // the broker's image is current, so requests can be routed
  void start();                           // the broker is running
  void close();                           // before the partitions are closed

  ports::RegistryPort& port();
  std::vector<std::string> problems() const;
  void add_metrics(metrics::Registry& registry) const;
  std::optional<io::Endpoint> bound() const { return bound_; }

 private:
  std::unique_ptr<registry::Registry> registry_;
  std::unique_ptr<registry::RegistryListener> listener_;
  std::optional<io::Endpoint> bound_;
};

}  // namespace moldau::server
