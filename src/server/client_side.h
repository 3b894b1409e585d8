// ClientSide: listeners, connections and handlers of a node. Listens at once; serves controllers' listeners from
// open_controllers() on, brokers' from open_brokers() on. Connections that come before wait.
// Owner: the control lane, which accepts all connections and keeps those of the controller listeners. The others belong to
// the data lanes.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "api/dispatcher.h"
#include "api/services.h"
#include "config/resolution.h"
#include "io/lifetime.h"
#include "net/address_overrides.h"
#include "net/connection_metrics.h"
#include "net/connection_table.h"
#include "security/quota/driver/quota_updater.h"
#include "server/options/node_options.h"
#include "server/security/network_gate.h"
#include "server/security/node_security.h"

namespace moldau::sasl {
class ListenerMechanisms;
}

namespace moldau::server {

class ClientSide {
 public:
  ClientSide(io::Runtime& runtime, const NodeOptions& options, NetworkGate& gate,
             const net::DescriptorShares& descriptors = {});
  ~ClientSide();

  // Binds every listener. A refusal names the address and the way out.
  Status listen(const NodeSecurity& security);
  std::vector<io::Endpoint> bound() const;
  // From now on requests are handled. Services outlive this.
  void open_controllers(api::Services& services);
  void open_brokers();  // after the other
  // Reports each closed connection of the controller listeners, until close(). Call it before open_controllers().
  void observe_controller_closes(std::function<void(const io::Endpoint& peer)> observer) {
    on_controller_close_ = open_.guard(std::move(observer));
  }
  // The connections' limits as the broker's values have them now; callable on the control lane. If the overrides by host have
  // changed, the limits apply when the pool has resolved the names.
  void set_limits(const config::BrokerValues& values);
  void when_limits_apply(io::Task done);  // one call may wait at a time
  void close_controller_connections();
  void close_untrusted();  // those that the gate no longer admits
  void close_revoked();    // those whose login the lanes' images no longer have
  quota::QuotaUpdater& quotas() { return quotas_; }
  // What a lane's connections did; call it on that lane.
  metrics::ConnectionSample sample(size_t lane) const;
  std::vector<ports::ClientSample> sample_clients(size_t lane) const;  // likewise; of the broker listeners
  // Stops listening and closes all connections; `done` on the control lane.
  void close(io::Task done);

 private:
  struct Lane;

  bool is_of_controllers(size_t listener) const;
  struct Settings {
    net::ConnectionLimits::Options limits;  // per_address is filled from `overrides`
    std::string overrides;
  };
  Settings settings_of(const config::BrokerValues& values) const;
  void resolve_overrides();
  void use_overrides(std::string text, net::AddressOverrides resolved);
  void apply_limits();
  void close_excess();
  using Table = std::unique_ptr<net::ConnectionTable>;
  std::vector<io::Lane*> lanes_of(bool controllers) const;
  void open(Table Lane::*table, api::RequestHandler& handlers);
  void accepted(io::Lane& lane, size_t listener, std::unique_ptr<io::Socket> socket);
  bool is_trusted(size_t listener, const io::Socket& socket) const;
  void hold_stranger(io::Lane& lane, size_t listener, std::unique_ptr<io::Socket> socket);
  void judge_strangers(io::Lane& lane);
  void for_each_table(const std::function<void(net::ConnectionTable&)>& visit);  // on its lane, later

  io::Runtime& runtime_;
  const NodeOptions& options_;
  NetworkGate& gate_;
  const net::DescriptorShares descriptors_;
  quota::QuotaUpdater quotas_;
  Settings settings_;
  std::string resolved_text_;  // the value of max.connections.per.ip.overrides that per_address_ comes from
  net::ConnectionLimits::Counts per_address_;
  bool resolving_ = false;
  io::Task on_limits_applied_;
  io::Lifetime open_;  // until close()
  std::shared_ptr<net::ConnectionLimits> broker_limits_, controller_limits_;
  net::ConnectionOptions connection_options_;
  std::function<void(const io::Endpoint&)> on_controller_close_;
  std::unique_ptr<api::Dispatcher> broker_handlers_, controller_handlers_;  // null until they are opened
  std::unique_ptr<api::RequestHandler> fault_hook_;                         // null in an ordinary node
  std::vector<std::unique_ptr<Lane>> lanes_;
  std::vector<std::unique_ptr<io::Listener>> listeners_;  // in the order of options.listeners
  std::vector<sasl::ListenerMechanisms*> sasl_;           // likewise; null without SASL
  std::vector<bool> needs_login_;                         // likewise
};

}  // namespace moldau::server
