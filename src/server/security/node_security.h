// NodeSecurity: the transports that a node listens and connects with, one for each security protocol in use.
// Owner: the control lane. The transports may be used on any lane.
#pragma once
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "io/runtime.h"
#include "ports/metrics.h"
#include "server/options/security_options.h"
#include "server/security/listener_tls.h"

namespace moldau::sasl {
class ListenerMechanisms;
}

namespace moldau::server {

class NodeSecurity {
 public:
  NodeSecurity(io::Runtime& runtime, const NodeOptions& options);
  ~NodeSecurity();

  // Reads the stores. Call it once, before the functions below.
  Status load();

  // TLS or plain text. The server side of SASL is part of a connection, not of the transport.
  io::Transport& of_listener(size_t index) const { return *listeners_[index]; }  // as in options.listeners
  sasl::ListenerMechanisms* sasl_of_listener(size_t index) const {
    return sasl_[index].get();
  }  // null: it has none
  io::Transport& of_admin_port() const { return *admin_; }
  // These connect with the listener's whole protocol.
  io::Transport& to_controllers() const { return *to_controllers_; }
  io::Transport& to_brokers() const { return *to_brokers_; }

  io::Transport* tls_of(std::string_view listener) const;  // without SASL; null if the listener has no TLS

  const std::set<std::string>& own_users() const {
    return own_users_;
  }  // of this node's logins with a password

  void add_metrics(metrics::Registry& registry) const;

  // The node's dynamic configuration has changed. Values that a starting node reads may be the result of several valid
  // steps, so they are not compared with the present ones.
  void reconfigure(const config::BrokerValues& values, bool is_starting);
  void reconfigure_tls(const config::Properties& own, bool is_starting);
  // Runs `done` once the listeners from `first` on have loaded the new stores, or failed to.
  void when_reconfigured(io::Task done, size_t first = 0);
  std::vector<tls::Settings> controller_tls_settings() const;  // that are in use
  // Whether the listeners could work with `own` as this node's dynamic configuration. Call it in a pool.
  Status validate(const config::Properties& own) const;
  void close();

 private:
  Result<io::Transport*> make_transport(const ListenerSecurity& listener);
  Result<io::Transport*> load_sasl(const ListenerSecurity& listener, io::Transport& below);
  void warn_of_ignored_values(const config::BrokerValues& values);

  io::Runtime& runtime_;
  const NodeOptions& options_;
  std::vector<std::unique_ptr<ListenerTls>> tls_;
  std::vector<io::Transport*> listeners_;
  std::vector<std::unique_ptr<sasl::ListenerMechanisms>> sasl_;  // in the same order
  std::vector<std::unique_ptr<io::Transport>> logins_;
  std::set<std::string> own_users_;
  std::vector<std::string> ignored_keys_;  // that the last warning named
  io::Transport* admin_ = nullptr;
  io::Transport* to_controllers_ = nullptr;
  io::Transport* to_brokers_ = nullptr;  // null if the node is no broker
};

}  // namespace moldau::server
