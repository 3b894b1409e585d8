#include "client/pool/posix/client.h"

#include <fmt/format.h>

#include <utility>

#include "client/cluster.h"
#include "client/pool/posix/call_wire.h"
#include "net/client/sasl_client_session.h"
#include "security/sasl/driver/login.h"
#include "security/tls/transport.h"

namespace moldau::client {
namespace {

constexpr Duration kRequestTimeout = std::chrono::seconds(8);

std::unexpected<Error> certificate_required(const Target& target) {
  return fail(
      ErrorCode::kListenerNotFound,
      fmt::format(
          "The listener {} requires a client certificate, and the console has none. The console needs a SASL "
          "listener that requires no certificate; moldau.console.listener.name selects it.",
          target.listener));
}

std::unexpected<Error> tls_failed(const Target& target, std::string_view cause) {
  if (cause.contains("the peer requires a certificate")) return certificate_required(target);
  return fail(
      ErrorCode::kListenerNotFound,
      fmt::format(
          "The console cannot use the listener {}: {}. It uses this node's trust store and ssl settings "
          "for that listener, and has no client certificate.",
          target.listener, cause));
}

Result<std::unique_ptr<io::Transport>> make_anonymous_tls(io::Runtime& runtime, const CallContext& call) {
  tls::Settings settings = *call.settings.tls;
  if (call.target.own_address && settings.client_auth == tls::ClientAuth::kRequired)
    return certificate_required(call.target);
  settings.key_store = {};  // its certificate would give every user the node's rights
  auto context = tls::Context::load(std::move(settings), {.connects = true}, runtime.files());
  if (!context) return tls_failed(call.target, context.error().message);
  return std::make_unique<tls::Transport>(runtime, *std::move(context));
}

// The listener's mechanisms, if it has refused the one that was tried.
std::optional<std::string> enabled_mechanisms(std::string_view failure) {
  const size_t at = failure.find(net::kEnabledMechanismsPrefix);
  if (at == std::string_view::npos) return std::nullopt;
  return std::string(failure.substr(at + net::kEnabledMechanismsPrefix.size()));
}

}  // namespace

Result<std::unique_ptr<Client>> Client::make(const CallContext& call,
                                             const std::optional<Identity>& identity) {
  std::optional<OwnListener> own;
  if (call.target.own_address && call.settings.local_address)
    own = {*call.target.own_address, *call.settings.local_address};
  TRY_ASSIGN(auto runtime, ClientRuntime::make(std::move(own)));
  ClientSecurity security(*runtime);
  if (call.settings.tls) {
    TRY_ASSIGN(auto transport, make_anonymous_tls(*runtime, call));
    security.add_layer(std::move(transport));
  }
  if (identity) {
    sasl::LoginSettings login{identity->mechanism, sasl::ScramLogin{identity->user, identity->password}};
    TRY_ASSIGN(auto transport,
               sasl::make_login_transport(*runtime, security.to_brokers(), std::move(login), false));
    security.add_layer(std::move(transport));
  }
  return std::make_unique<Client>(std::move(runtime), std::move(security));
}

Client::Client(std::unique_ptr<ClientRuntime> runtime, ClientSecurity security)
    : runtime_(std::move(runtime)),
      wire_(*runtime_, std::move(security),
            [this](const std::function<bool()>& done) { runtime_->run_until(done); }) {}

// Each call has a new Cluster, so it knows no broker, address or version that may have changed.
Result<std::string> Client::run(const CallContext& call, Clients::Work work) {
  CallWire wire(wire_, call.deadline, call.cancelled);
  Cluster cluster(wire, {.bootstrap = call.target.bootstrap,
                         .timeout = kRequestTimeout,
                         .software_version = call.settings.software_version,
                         .client_id = "moldau-console",
                         .advises_options = false});
  Result<std::string> result = work(cluster);
  const CallWire::Findings& found = wire.findings();
  silent_ = found.silent;
  // An attempt to connect to a silent broker keeps its descriptor for minutes, unless the client closes.
  is_reusable_ =
      found.silent.empty() && !found.sent_large_request && !found.sasl_failure && !found.tls_failure;
  if (found.sasl_failure) return fail(ErrorCode::kSaslAuthenticationFailed, *found.sasl_failure);
  if (result) return result;
  if (wire.is_overdue())
    return fail(ErrorCode::kRequestTimedOut,
                "The brokers did not respond in time. If this was a change, it may still take effect.");
  if (found.tls_failure && result.error().code == ErrorCode::kBrokerNotAvailable)
    return tls_failed(call.target, *found.tls_failure);
  return result;
}

Result<Identity> find_identity(const CallContext& call, const std::string& user, const std::string& password,
                               std::unique_ptr<Client>& client) {
  const auto connect = [](Cluster& cluster) -> Result<std::string> {
    TRY(cluster.reachable());
    return {};
  };
  std::optional<std::string> enabled;
  bool was_refused = false;
  for (const std::string_view mechanism : {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"}) {
    if (enabled && !enabled->contains(mechanism)) continue;
    Identity identity{user, password, std::string(mechanism)};
    client.reset();
    TRY_ASSIGN(client, Client::make(call, identity));
    const Result<std::string> connected = client->run(call, connect);
    if (connected) return identity;
    if (connected.error().code != ErrorCode::kSaslAuthenticationFailed)
      return std::unexpected(connected.error());
    if (auto listed = enabled_mechanisms(connected.error().message))
      enabled = std::move(listed);
    else
      was_refused = true;
  }
  if (was_refused)
    return fail(ErrorCode::kSaslAuthenticationFailed, "The user name or the password is wrong.");
  return fail(
      ErrorCode::kUnsupportedSaslMechanism,
      fmt::format("The listener {} enables only {}. The console needs SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN; "
                  "moldau.console.listener.name selects another listener.",
                  call.target.listener, enabled.value_or("")));
}

}  // namespace moldau::client
