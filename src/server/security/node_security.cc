#include "server/security/node_security.h"

#include <fmt/format.h>

#include "base/escape.h"
#include "config/dynamic_broker.h"
#include "net/login/listener_mechanisms.h"
#include "security/sasl/driver/jvm_settings.h"
#include "security/sasl/driver/login.h"

namespace moldau::server {

NodeSecurity::NodeSecurity(io::Runtime& runtime, const NodeOptions& options)
    : runtime_(runtime), options_(options) {}

NodeSecurity::~NodeSecurity() = default;

namespace {

// A controller stores any key. As in Kafka, only a node's own values count, a store's only with a listener's prefix, and
// those of read-only keys never.
bool is_dynamic_tls_key(std::string_view name) {
  const config::Key* key = config::find_broker_key(name);
  if (!key || !key->name.starts_with("ssl.") || key->update == config::UpdateMode::kReadOnly) return false;
  return key->name != name || !(name.contains("store.") || name == "ssl.key.password");
}

config::Properties with_dynamic_tls_keys(config::Properties given, const config::Properties& own) {
  for (const auto& [key, value] : own)
    if (is_dynamic_tls_key(key)) given[key] = value;
  return given;
}

}  // namespace

Status NodeSecurity::load() {
  for (const ListenerSecurity& listener : listener_securities(options_)) {
    TRY_ASSIGN(io::Transport* const transport, make_transport(listener));
    listeners_.push_back(transport);
    TRY_ASSIGN(io::Transport* const client, load_sasl(listener, *transport));
    if (!listener.to_brokers && !listener.to_controllers) continue;
    (listener.to_brokers ? to_brokers_ : to_controllers_) = client;
  }
  if (!options_.admin_listener) return {};
  TRY_ASSIGN(admin_, make_transport(admin_security(options_)));
  return {};
}

Result<io::Transport*> NodeSecurity::make_transport(const ListenerSecurity& listener) {
  if (!uses_tls(listener.protocol)) return &runtime_.transport();
  TRY_ASSIGN(std::unique_ptr<ListenerTls> loaded, ListenerTls::load(runtime_, options_, listener));
  return &tls_.emplace_back(std::move(loaded))->transport();
}

// Returns the transport for connections that this node opens to such a listener of another node.
Result<io::Transport*> NodeSecurity::load_sasl(const ListenerSecurity& listener, io::Transport& below) {
  auto& mechanisms = sasl_.emplace_back();
  if (!uses_sasl(listener.protocol)) return &below;
  TRY_ASSIGN(sasl::NodeSettings settings,
             sasl_settings(listener, options_.given, sasl::read_jvm_settings(runtime_.files())));
  if (settings.listener) {
    for (const std::string& warning : settings.listener->warnings) runtime_.logger().warn("server", warning);
    TRY_ASSIGN(mechanisms, sasl::ListenerMechanisms::load(runtime_, *std::move(settings.listener),
                                                          options_.text("delegation.token.secret.key")));
    if (listener.to_controllers) mechanisms->accept_own_login(*settings.login);
  }
  if (!settings.login) return &below;
  if (const auto* own = std::get_if<sasl::ScramLogin>(&settings.login->details)) {
    own_users_.insert(own->user);
    if (mechanisms) mechanisms->spare_nodes_of(own->user);
  }
  TRY_ASSIGN(auto login, sasl::make_login_transport(runtime_, below, *std::move(settings.login), true));
  return logins_.emplace_back(std::move(login)).get();
}

io::Transport* NodeSecurity::tls_of(std::string_view listener) const {
  for (const auto& tls : tls_)
    if (!listener.empty() && tls->listener().name == listener) return &tls->transport();
  return nullptr;
}

// The admin port is "admin"; the names of listeners are in upper case.
void NodeSecurity::add_metrics(metrics::Registry& registry) const {
  registry.add([this](const metrics::Scrape&) -> metrics::Writer {
    std::map<std::string, WallMs> expiries;
    for (const auto& tls : tls_)
      if (const auto expiry = tls->expiry())
        expiries[tls->listener().name.empty() ? "admin" : tls->listener().name] = *expiry;
    if (expiries.empty()) return nullptr;
    return [expiries = std::move(expiries)](metrics::PrometheusText& out) {
      out.family("moldau_tls_certificate_expiry_timestamp_seconds", "gauge",
                 "when the listener's certificate expires, in seconds since 1970");
      for (const auto& [listener, expires_ms] : expiries)
        out.sample().label("listener", listener).value(expires_ms / 1000);
    };
  });
}

// A broker refuses such values, but a controller or Apache Kafka may have stored them.
void NodeSecurity::warn_of_ignored_values(const config::BrokerValues& values) {
  std::vector<std::string> keys;
  for (const auto* stored : {values.own, values.shared}) {
    if (!stored) continue;
    stored->for_each([&](const std::string& name, const std::string& /*value*/) {
      const config::Key* key = config::find_broker_key(name);
      if (key && config::is_security_key_of_start(*key)) keys.push_back(escape_controls(name));
    });
  }
  if (std::exchange(ignored_keys_, keys) == keys || keys.empty()) return;
  runtime_.logger().warn(
      "server", fmt::format("ignoring the dynamic values of {}. Set them in the node's configuration file",
                            fmt::join(keys, ", ")));
}

void NodeSecurity::reconfigure(const config::BrokerValues& values, bool is_starting) {
  warn_of_ignored_values(values);
  config::Properties own;
  if (values.own)
    values.own->for_each([&](const std::string& key, const std::string& value) { own[key] = value; });
  reconfigure_tls(own, is_starting);
}

void NodeSecurity::reconfigure_tls(const config::Properties& own, bool is_starting) {
  if (tls_.empty()) return;
  const config::Properties properties = with_dynamic_tls_keys(options_.given, own);
  for (const auto& listener : tls_) listener->reconfigure(properties, !is_starting);
}

void NodeSecurity::when_reconfigured(io::Task done, size_t first) {
  if (first == tls_.size()) return done();
  tls_[first]->when_reconfigured(
      [this, first, done = std::move(done)]() mutable { when_reconfigured(std::move(done), first + 1); });
}

std::vector<tls::Settings> NodeSecurity::controller_tls_settings() const {
  std::vector<tls::Settings> all;
  for (const auto& tls : tls_)
    if (std::ranges::count(options_.controller_listener_names, tls->listener().name) > 0)
      all.push_back(tls->settings_in_use());
  return all;
}

Status NodeSecurity::validate(const config::Properties& own) const {
  if (tls_.empty()) return {};
  const config::Properties properties = with_dynamic_tls_keys(options_.given, own);
  for (const auto& listener : tls_) TRY(listener->validate(properties));
  return {};
}

void NodeSecurity::close() {
  for (const auto& listener : tls_) listener->close();
  for (const auto& mechanisms : sasl_)
    if (mechanisms) mechanisms->close();
}

}  // namespace moldau::server
