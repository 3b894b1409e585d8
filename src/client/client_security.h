// ClientSecurity: the transports that a command connects with, from Java's client properties (--command-config).
#pragma once
#include <memory>
#include <vector>

#include "base/result.h"
#include "config/properties.h"
#include "io/runtime.h"

namespace moldau::client {

class ClientSecurity {
 public:
  // Plain text.
  explicit ClientSecurity(io::Runtime& runtime) : brokers_(&runtime.transport()), admin_(brokers_) {}
  // Reads the stores. Keys that are not about security are ignored. Error: INVALID_CONFIG.
  static Result<ClientSecurity> load(io::Runtime& runtime, const config::Properties& properties);

  // `layer` was made over to_brokers(), and takes its place.
  void add_layer(std::unique_ptr<io::Transport> layer) {
    brokers_ = layers_.emplace_back(std::move(layer)).get();
  }

  io::Transport& to_brokers() const { return *brokers_; }
  io::Transport& to_admin_ports() const { return *admin_; }

 private:
  std::vector<std::unique_ptr<io::Transport>> layers_;
  io::Transport* brokers_;
  io::Transport* admin_;
};

}  // namespace moldau::client
