#include "server/security/network_gate.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace moldau::server {

NetworkGate::NetworkGate(io::Runtime& runtime, const NodeOptions& options)
    : runtime_(runtime), options_(options), trust_(peer_trust(options)) {}

bool NetworkGate::update(const ClusterImage* image, const std::optional<std::string>& dynamic) {
  PeerTrust trust = peer_trust(options_, image, dynamic);
  {
    const std::lock_guard lock(mutex_);
    std::swap(trust_, trust);
  }
  if (trust.node_hosts != trust_.node_hosts) publish_nodes();
  return trust.list != trust_.list;
}

NetworkGate::Hosts NetworkGate::node_hosts() const {
  Hosts hosts = voters_ ? voters_() : Hosts();
  hosts.insert(trust_.node_hosts.begin(), trust_.node_hosts.end());
  return hosts;
}

void NetworkGate::publish_nodes() {
  const Hosts hosts = node_hosts();
  std::erase_if(addresses_, [&](const auto& entry) { return !hosts.contains(entry.first); });
  authorizer::TrustedNetworks nodes;
  for (const auto& [host, addresses] : addresses_)
    for (const std::string& address : addresses) nodes.add(address);
  const std::lock_guard lock(mutex_);
  nodes_ = std::move(nodes);
}

void NetworkGate::look_up_nodes(io::Task done) {
  if (!lifetime_.watch().alive()) return;
  const bool is_recent =
      looked_up_ && runtime_.clock().now() - *looked_up_ < kLookupInterval &&
      std::ranges::all_of(node_hosts(), [&](const auto& host) { return addresses_.contains(host); });
  if (is_recent) return done();
  waiting_.push_back(std::move(done));
  if (waiting_.size() == 1) start_lookup();
}

void NetworkGate::start_lookup() {
  runtime_.pool().call(
      runtime_.control_lane(),
      [&transport = runtime_.transport(), hosts = node_hosts()] {
        Addresses found;
        for (const std::string& host : hosts) found[host] = transport.addresses_of(host);
        return found;
      },
      lifetime_.guard([this](const Addresses& found) {
        for (const auto& [host, addresses] : found)
          if (!addresses.empty() || !addresses_.contains(host)) addresses_[host] = addresses;
        looked_up_ = runtime_.clock().now();
        publish_nodes();
        // A node may have registered meanwhile.
        for (io::Task& done : std::exchange(waiting_, {})) look_up_nodes(std::move(done));
      }));
}

void NetworkGate::close() {
  lifetime_.end();
  waiting_.clear();
}

bool NetworkGate::admits(std::string_view peer) const {
  const auto address = authorizer::Address::parse(peer);
  // Only the simulator's machines have names in place of addresses.
  if (address.bits == 0 || authorizer::is_loopback_host(peer)) return true;
  const std::lock_guard lock(mutex_);
  return trust_.networks.contains(address) || nodes_.contains(address);
}

bool NetworkGate::has_logins() const {
  const std::lock_guard lock(mutex_);
  return trust_.has_logins;
}

std::string NetworkGate::refusal(std::string_view peer) const {
  const std::lock_guard lock(mutex_);
  return fmt::format(
      "without a login, this node accepts {}. To allow {}, set {} in the node's file or as the brokers' "
      "dynamic "
      "default",
      trust_.text(), peer, trust_.setting_with(peer));
}

std::string NetworkGate::text() const {
  const std::lock_guard lock(mutex_);
  return trust_.text();
}

}  // namespace moldau::server
