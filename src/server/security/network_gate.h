// NetworkGate: decides which addresses may use a listener that needs no login. The rule is in options/access_options.h.
//
// The nodes' host names are looked up only when an address is in no trusted network, so most clusters never wait for a name
// server here. A name that cannot be resolved keeps its former addresses.
// Owner: the control lane. Any thread may call the const methods.
#pragma once
#include <functional>
#include <map>
#include <mutex>

#include "io/lifetime.h"
#include "io/runtime.h"
#include "server/options/access_options.h"

namespace moldau::server {

class NetworkGate {
 public:
  static constexpr Duration kLookupInterval = std::chrono::seconds(5);  // so that strangers cannot cause more

  using Hosts = std::set<std::string>;

  NetworkGate(io::Runtime& runtime, const NodeOptions& options);

  // Returns whether the networks have changed.
  bool update(const ClusterImage* image, const std::optional<std::string>& dynamic);
  // The voters of a dynamic quorum must get in before any metadata is committed.
  void ask_for_voters(std::function<Hosts()> voters) { voters_ = std::move(voters); }
  // Runs `done` once the nodes' addresses are recent.
  void look_up_nodes(io::Task done);
  void close();

  bool admits(std::string_view peer) const;
  bool has_logins() const;
  std::string refusal(std::string_view peer) const;  // with the setting that would admit it
  std::string text() const;                          // as PeerTrust::text()

 private:
  using Addresses = std::map<std::string, std::vector<std::string>>;  // by host

  Hosts node_hosts() const;
  void start_lookup();
  void publish_nodes();

  io::Runtime& runtime_;
  const NodeOptions& options_;
  std::function<Hosts()> voters_;
  Addresses addresses_;
  std::optional<Instant> looked_up_;
  std::vector<io::Task> waiting_;  // not empty: a lookup is under way
  io::Lifetime lifetime_;
  mutable std::mutex mutex_;  // other threads read the rest under it
  PeerTrust trust_;
  authorizer::TrustedNetworks nodes_;
};

}  // namespace moldau::server
