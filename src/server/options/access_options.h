// Who gets into a node without a login, as its configuration and its metadata decide it (docs/deploy/networks.md).
#pragma once
#include <optional>
#include <set>
#include <string>

#include "security/authorizer/trusted_networks.h"
#include "server/options/node_options.h"

namespace moldau {
class ClusterImage;
struct StoredMetadata;
}  // namespace moldau

namespace moldau::server {

inline constexpr std::string_view kConsoleTokenKey = "moldau.console.token";
inline constexpr std::string_view kInitialUsersKey = "moldau.initial.users";

// With SASL, or with a client certificate.
bool needs_login(const NodeOptions& options, const Listener& listener);
// Those that need no login and that other machines can reach, the registry's among them.
std::vector<Listener> open_listeners(const NodeOptions& options);

// Besides these, a node always accepts its own machine.
struct PeerTrust {
  std::string list;  // the value of moldau.trusted.networks that is in force
  authorizer::TrustedNetworks networks;
  std::string_view reason;           // why it has that value
  bool has_logins = false;           // applications need a login
  std::set<std::string> node_hosts;  // of the voters, and of the registered brokers and controllers

  // For "accepts ...": "only this machine and the cluster's nodes, because ...".
  std::string text() const;
  std::string setting_with(std::string_view address) const;  // the line that also allows `address`
};

// `image` is null if the node has no metadata. `dynamic` is the key's dynamic value. One that is invalid, as a controller of
// Apache Kafka may store it, does not count.
PeerTrust peer_trust(const NodeOptions& options, const ClusterImage* image = nullptr,
                     const std::optional<std::string>& dynamic = std::nullopt);

// The dynamic value that the node's own metadata log has.
std::optional<std::string> stored_networks(const StoredMetadata& stored, BrokerId node);

// The address of the console, with the token if it takes one. Its host is empty if the port listens on all addresses.
std::string console_link(const NodeOptions& options, const io::Endpoint& admin);

// The checks of this file's keys.
Status check_access_options(NodeOptions& options);

}  // namespace moldau::server
