#include "cmd/refused_peers.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <cstring>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

#include "io/posix/posix_runtime.h"
#include "server/options/access_options.h"

namespace moldau::cmd {
namespace {

// /proc/net/tcp writes an address as 32-bit words in this machine's byte order, then a colon and the port.
io::Endpoint kernel_endpoint(const std::string& text) {
  const size_t colon = text.find(':');
  std::array<uint32_t, 4> words{};
  for (size_t i = 0; i < words.size() && (i + 1) * 8 <= colon; ++i)
    words[i] = static_cast<uint32_t>(std::stoul(text.substr(i * 8, 8), nullptr, 16));
  const bool is_mapped = words[0] == 0 && words[1] == 0 && words[2] == htonl(0xffff);
  std::array<char, INET6_ADDRSTRLEN> host{};
  ::inet_ntop(colon == 8 || is_mapped ? AF_INET : AF_INET6, &words[is_mapped ? 3 : 0], host.data(),
              host.size());
  return {host.data(), static_cast<uint16_t>(std::stoul(text.substr(colon + 1), nullptr, 16))};
}

// Of other machines, by this machine's port.
std::map<uint16_t, std::set<std::string>> connected_addresses() {
  constexpr std::string_view kEstablished = "01";
  std::map<uint16_t, std::set<std::string>> peers;
  for (const char* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream table(path);
    for (std::string line, number, local, remote, state; std::getline(table, line);) {
      if (!(std::istringstream(line) >> number >> local >> remote >> state) || state != kEstablished)
        continue;
      const io::Endpoint here = kernel_endpoint(local), there = kernel_endpoint(remote);
      if (there.host != here.host && !authorizer::is_loopback_host(there.host))
        peers[here.port].insert(there.host);
    }
  }
  return peers;
}

void add_nodes(server::PeerTrust& trust, const VoterSet& voters) {
  for (const auto& [id, voter] : voters.nodes())
    for (const VoterEndpoint& at : voter.endpoints) trust.node_hosts.insert(at.host);
  const auto runtime = io::make_posix_runtime({.lanes = 1});
  for (const std::string& host : std::exchange(trust.node_hosts, {}))
    for (const std::string& address : runtime->transport().addresses_of(host)) trust.networks.add(address);
}

}  // namespace

std::vector<std::string> find_refused_peers(const server::NodeOptions& options,
                                            const StoredMetadata& stored) {
  server::PeerTrust trust =
      server::peer_trust(options, stored.image.get(), server::stored_networks(stored, options.node_id));
  auto connected = connected_addresses();
  std::vector<std::string> sentences;
  bool has_nodes = false;
  for (const server::Listener& listener : server::open_listeners(options)) {
    std::set<std::string>& peers = connected[listener.address.port];
    const auto is_trusted = [&](const std::string& peer) {
      return trust.networks.contains(authorizer::Address::parse(peer));
    };
    std::erase_if(peers, is_trusted);
    if (!peers.empty() && !std::exchange(has_nodes, true)) add_nodes(trust, stored.voters);
    std::erase_if(peers, is_trusted);
    if (peers.empty()) continue;
    const std::string addresses = fmt::to_string(fmt::join(peers, ","));
    sentences.push_back(fmt::format(
        "port {} (the listener {}) has connections from {}, which would be refused: without a login, the "
        "node accepts {}. To allow them, set {}",
        listener.address.port, listener.name, addresses, trust.text(), trust.setting_with(addresses)));
  }
  return sentences;
}

}  // namespace moldau::cmd
