#include "server/options/access_options.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "http/url.h"
#include "metadata/cluster_image.h"
#include "raft/metadata/stored_metadata.h"
#include "server/options/scram_argument.h"
#include "server/options/security_options.h"

namespace moldau::server {
namespace {

using authorizer::kNoNetworks, authorizer::kPrivateNetworks, authorizer::kTrustedNetworksKey,
    authorizer::TrustedNetworks;

bool is_controller_listener(const NodeOptions& options, const Listener& listener) {
  return std::ranges::count(options.controller_listener_names, listener.name) > 0;
}

// Applications use the brokers' own listener only if there is no other.
bool applications_need_logins(const NodeOptions& options) {
  std::vector<Listener> used = options.listeners;
  std::erase_if(used, [&](const Listener& each) { return is_controller_listener(options, each); });
  if (used.size() > 1)
    std::erase_if(used,
                  [&](const Listener& each) { return each.name == options.inter_broker_listener_name; });
  return std::ranges::all_of(used, [&](const Listener& each) { return needs_login(options, each); });
}

// For a node that is only a controller. A registration does not say which listener is the brokers' own, so any one may lack SASL.
bool brokers_need_logins(const ClusterImage& image) {
  bool any = false, all = true;
  image.brokers().for_each([&](BrokerId /*id*/, const BrokerRegistration& broker) {
    const auto with_sasl = std::ranges::count_if(broker.listeners, [](const RegisteredListener& each) {
      return uses_sasl(SecurityProtocol{each.security_protocol});
    });
    any = true;
    all = all && with_sasl > 0 && with_sasl + 1 >= std::ssize(broker.listeners);
  });
  return any && all;
}

bool advertises_only_localhost(const NodeOptions& options) {
  return std::ranges::all_of(
      options.is_broker ? options.advertised : options.advertised_controllers,
      [](const Listener& each) { return authorizer::is_loopback_host(each.address.host); });
}

std::set<std::string> hosts_of_nodes(const NodeOptions& options, const ClusterImage* image) {
  std::set<std::string> hosts;
  for (const Voter& voter : options.voters) hosts.insert(voter.address.host);
  for (const io::Endpoint& at : options.bootstrap_controllers) hosts.insert(at.host);
  const auto add = [&](BrokerId /*id*/, const auto& node) {
    for (const RegisteredListener& listener : node.listeners) hosts.insert(listener.host);
  };
  if (image) image->brokers().for_each(add), image->controllers().for_each(add);
  hosts.erase("");
  return hosts;
}

}  // namespace

bool needs_login(const NodeOptions& options, const Listener& listener) {
  if (listener.protocol != SecurityProtocol::kSsl) return uses_sasl(listener.protocol);
  const auto certificates = ListenerSecurity{.name = listener.name}.value(options.given, "ssl.client.auth");
  return equal_ignoring_case(certificates.value_or(""), "required");
}

std::vector<Listener> open_listeners(const NodeOptions& options) {
  std::vector<Listener> open = options.listeners;
  if (options.registry_listener) open.push_back(*options.registry_listener);
  std::erase_if(open, [&](const Listener& each) {
    return needs_login(options, each) || authorizer::is_loopback_host(each.address.host);
  });
  return open;
}

std::string PeerTrust::text() const {
  if (list.empty() || list == kNoNetworks)
    return fmt::format("only this machine and the cluster's nodes, {}", reason);
  return fmt::format("only this machine, the cluster's nodes and {}, {}",
                     list == kPrivateNetworks ? "private networks" : list, reason);
}

std::string PeerTrust::setting_with(std::string_view address) const {
  return fmt::format("{}={}{}", kTrustedNetworksKey, list.empty() || list == kNoNetworks ? "" : list + ",",
                     address);
}

PeerTrust peer_trust(const NodeOptions& options, const ClusterImage* image,
                     const std::optional<std::string>& dynamic) {
  PeerTrust trust{.list = std::string(kNoNetworks), .node_hosts = hosts_of_nodes(options, image)};
  trust.has_logins =
      options.is_broker ? applications_need_logins(options) : image != nullptr && brokers_need_logins(*image);
  if (dynamic && TrustedNetworks::parse(*dynamic)) {
    trust.list = *dynamic, trust.reason = "as the dynamic configuration says";
  } else if (options.is_set(kTrustedNetworksKey)) {
    trust.list = options.text(kTrustedNetworksKey), trust.reason = "as its configuration says";
  } else if (!options.in_container && advertises_only_localhost(options)) {
    trust.reason = "because it advertises only localhost";
  } else if (!options.in_container && trust.has_logins) {
    trust.reason = "because applications need a login";
  } else {
    trust.list = kPrivateNetworks, trust.reason = "by default";
  }
  trust.networks = TrustedNetworks::parse(trust.list).value_or(TrustedNetworks());
  // No application uses a controller, so the rule above cannot see such a login.
  trust.has_logins |= !options.is_broker && std::ranges::all_of(options.listeners, [&](const Listener& each) {
    return needs_login(options, each);
  });
  return trust;
}

std::optional<std::string> stored_networks(const StoredMetadata& stored, BrokerId node) {
  for (const std::string& name : {std::to_string(node.value), std::string()})
    if (const auto values = stored.node_configs.find(name); values != stored.node_configs.end())
      if (const auto list = values->second.find(kTrustedNetworksKey); list != values->second.end())
        return list->second;
  return std::nullopt;
}

std::string console_link(const NodeOptions& options, const io::Endpoint& admin) {
  const std::string chosen = upper_case(options.text("moldau.console.listener.name"));
  const bool has_login = std::ranges::any_of(options.advertised, [&](const Listener& each) {
    return uses_sasl(each.protocol) && (chosen.empty() || chosen == each.name);
  });
  const bool takes_token = !has_login && !options.boolean("moldau.console.allow.remote");
  const bool is_any = admin.host == "0.0.0.0" || admin.host == "::";
  // In the fragment, the token reaches no proxy's log.
  return fmt::format("{}://{}/{}", uses_tls(admin_security(options).protocol) ? "https" : "http",
                     io::Endpoint{is_any ? "" : admin.host, admin.port}.text(),
                     takes_token ? "#token=" + http::form_encode(options.console_token) : "");
}

Status check_access_options(NodeOptions& options) {
  TRY(TrustedNetworks::parse(options.text(kTrustedNetworksKey)));
  if (std::ranges::any_of(options.text(kConsoleTokenKey), [](char c) { return c <= ' ' || c > '~'; }))
    return invalid_config(fmt::format("{} must be printable ASCII without blanks.", kConsoleTokenKey));
  return check_scram_list(kInitialUsersKey, options.text(kInitialUsersKey));
}

}  // namespace moldau::server
