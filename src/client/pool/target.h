// Target: the listener to which the console's Kafka clients connect, and its addresses. Choosing it is pure.
//
// Invariants
//   T1  Unless the operator names a listener, a cluster in which any registered broker has a SASL listener needs a login.
//       Fenced brokers count, and without any registered broker there is no target.
//   T2  Nor is a listener without a login chosen if that could bypass the cluster's security: if there is an authorizer, or if the
//       brokers have several listeners and one of them uses TLS, which may require client certificates.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "config/properties.h"
#include "io/transport.h"

namespace moldau {
class ClusterImage;
}

namespace moldau::client {

struct Target {
  std::string listener;
  bool uses_tls = false;
  bool needs_login = false;                 // the listener uses SASL
  std::vector<io::Endpoint> bootstrap;      // not empty; this node first, fenced brokers last
  std::optional<io::Endpoint> own_address;  // as advertised, if this node has the listener
  config::Properties dynamic_trust_store;   // this node's dynamic ssl.truststore.* keys for the listener

  bool operator==(const Target&) const = default;
};

struct TargetOptions {
  BrokerId node_id;
  std::string_view listener_name;  // moldau.console.listener.name; empty if it is not set
  std::string_view inter_broker_listener_name;
  bool has_authorizer = false;
};

// Errors: BROKER_NOT_AVAILABLE if no broker has registered, LISTENER_NOT_FOUND if none has the named listener or T2 applies.
Result<Target> choose_target(const ClusterImage& image, const TargetOptions& options);

}  // namespace moldau::client
