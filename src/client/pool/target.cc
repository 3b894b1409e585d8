#include "client/pool/target.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "base/ascii.h"
#include "config/value.h"
#include "metadata/cluster_image.h"

namespace moldau::client {
namespace {

// Kafka's ids of the security protocols.
constexpr int16_t kSslId = 1, kSaslPlaintextId = 2, kSaslSslId = 3;

bool has_tls(const RegisteredListener& listener) {
  return listener.security_protocol == kSslId || listener.security_protocol == kSaslSslId;
}

bool has_sasl(const RegisteredListener& listener) {
  return listener.security_protocol == kSaslPlaintextId || listener.security_protocol == kSaslSslId;
}

// The lowest rank wins. Users log in where other clients do, with TLS if possible. Without a login, every broker
// can reach the others on the inter-broker listener.
auto listener_rank(BrokerId broker, const RegisteredListener& listener, const TargetOptions& options) {
  const bool is_internal = listener.name == options.inter_broker_listener_name;
  const bool is_foreign = broker != options.node_id;
  return has_sasl(listener) ? std::tuple(0, is_foreign, is_internal, !has_tls(listener))
                            : std::tuple(1, is_foreign, has_tls(listener), !is_internal);
}

const RegisteredListener* best_listener(const ClusterImage& image, const TargetOptions& options) {
  const RegisteredListener* best = nullptr;
  BrokerId best_broker;
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    for (const RegisteredListener& listener : broker.listeners) {
      if (!options.listener_name.empty() && !equal_ignoring_case(listener.name, options.listener_name))
        continue;
      if (best && listener_rank(best_broker, *best, options) <= listener_rank(id, listener, options))
        continue;
      best = &listener;
      best_broker = id;
    }
  });
  return best;
}

bool may_bypass_security(const ClusterImage& image, const RegisteredListener& chosen,
                         const TargetOptions& options) {
  if (has_sasl(chosen)) return false;
  bool any_has_tls = false, has_others = false;
  image.brokers().for_each([&](BrokerId, const BrokerRegistration& broker) {
    for (const RegisteredListener& listener : broker.listeners) {
      any_has_tls = any_has_tls || has_tls(listener);
      has_others = has_others || listener.name != chosen.name || has_tls(listener) != has_tls(chosen);
    }
  });
  return options.has_authorizer || (any_has_tls && has_others);
}

config::Properties dynamic_trust_store(const ClusterImage& image, BrokerId node,
                                       const std::string& listener) {
  config::Properties found;
  const std::string prefix = "listener.name." + listener + ".ssl.truststore.";
  if (const ConfigValues* own = image.configs(ConfigType::kBroker, std::to_string(node.value))) {
    own->for_each([&](const std::string& key, const std::string& value) {
      if (equal_ignoring_case(std::string_view(key).substr(0, prefix.size()), prefix)) found[key] = value;
    });
  }
  return found;
}

}  // namespace

Result<Target> choose_target(const ClusterImage& image, const TargetOptions& options) {
  const RegisteredListener* chosen = best_listener(image, options);
  if (!chosen && (image.brokers().empty() || options.listener_name.empty()))
    return fail(ErrorCode::kBrokerNotAvailable, "No broker has registered with the cluster yet.");
  if (!chosen)
    return fail(ErrorCode::kListenerNotFound,
                fmt::format("moldau.console.listener.name is {}, but no broker has a listener of that name.",
                            options.listener_name));
  if (options.listener_name.empty() && may_bypass_security(image, *chosen, options))
    return fail(ErrorCode::kListenerNotFound,
                "This cluster uses ACLs or TLS, but has no SASL listener for a login. Add one, or name a "
                "listener in moldau.console.listener.name to give everyone who opens the console the rights "
                "of User:ANONYMOUS there.");
  Target target{.listener = chosen->name, .uses_tls = has_tls(*chosen), .needs_login = has_sasl(*chosen)};
  std::vector<io::Endpoint> fenced;
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    const RegisteredListener* listener = broker.listener(chosen->name);
    if (!listener || listener->security_protocol != chosen->security_protocol) return;
    io::Endpoint address{listener->host, listener->port};
    if (id == options.node_id)
      target.own_address = std::move(address);
    else
      (broker.fenced ? fenced : target.bootstrap).push_back(std::move(address));
  });
  if (target.own_address) target.bootstrap.insert(target.bootstrap.begin(), *target.own_address);
  target.bootstrap.insert(target.bootstrap.end(), fenced.begin(), fenced.end());
  if (target.uses_tls)
    target.dynamic_trust_store = dynamic_trust_store(image, options.node_id, target.listener);
  return target;
}

}  // namespace moldau::client
