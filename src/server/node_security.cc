#include "server/node_security.h"

#include <fmt/format.h>

namespace moldau::server {

Status NodeSecurity::load() {
  for (const ListenerSecurity& listener : listener_securities(options_)) {
    TRY_ASSIGN(io::Transport* const transport, make_transport(listener));
    listeners_.push_back(transport);
    if (!listener.to_brokers && !listener.to_controllers) continue;
    TRY_ASSIGN(io::Transport* const client, make_client_transport(listener, *transport));
    (listener.to_brokers ? to_brokers_ : to_controllers_) = client;
  }
  admin_ = &runtime_.transport();
  if (!options_.admin_listener) return {};
  TRY_ASSIGN(admin_, make_transport(admin_security(options_)));
  return {};
}

Result<io::Transport*> NodeSecurity::make_transport(const ListenerSecurity& listener) {
  if (!uses_tls(listener.protocol)) return &runtime_.transport();
  TRY_ASSIGN(std::unique_ptr<ListenerTls> loaded, ListenerTls::load(runtime_, options_, listener));
  return &tls_.emplace_back(std::move(loaded))->transport();
}

// Every connection that this node opens to another node goes through the result.
Result<io::Transport*> NodeSecurity::make_client_transport(const ListenerSecurity& listener,
                                                           io::Transport& below) {
  if (!uses_sasl(listener.protocol)) return &below;
  return invalid_config(fmt::format("{}: SASL is not supported yet", listener.text()));
}

void NodeSecurity::reconfigure(const config::BrokerValues& values) {
  if (tls_.empty()) return;
  config::Properties properties = values.given;
  for (const config::Values* place : {values.shared, values.own})
    if (place)
      place->for_each([&](const std::string& key, const std::string& value) { properties[key] = value; });
  for (const auto& listener : tls_) listener->reconfigure(properties);
}

Status NodeSecurity::validate(const config::Properties& own) const {
  if (tls_.empty()) return {};
  config::Properties properties = options_.given;
  for (const auto& [key, value] : own) properties[key] = value;
  for (const auto& listener : tls_) TRY(listener->validate(properties));
  return {};
}

void NodeSecurity::close() {
  for (const auto& listener : tls_) listener->close();
}

}  // namespace moldau::server
