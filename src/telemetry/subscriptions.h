// Subscriptions: the CLIENT_METRICS resources of the cluster, and which of them apply to a client (KIP-714).
// While there is none, every client is asked for all its metrics.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "metadata/cluster_image.h"

namespace re2 {
class RE2;
}

namespace moldau::telemetry {

inline constexpr int32_t kBuiltInIntervalMs = 30'000;
inline constexpr int32_t kDefaultIntervalMs = 300'000;  // as in Kafka, also the longest that a client gets

using ClusterConfigs = PersistentMap<ConfigResource, ConfigValues, ConfigResourceLess>;

struct ClientIdentity {
  Uuid instance;
  std::string client_id, software_name, software_version, address;
  uint16_t port = 0;
  std::weak_ptr<const void> connection;  // expires after the connection has closed
};

// The union of the subscriptions that match one client.
struct ClientSubscription {
  int32_t id = 0;  // the same on each broker
  int32_t interval_ms = kDefaultIntervalMs;
  std::set<std::string> metrics;  // prefixes, or only "*"
};

class Subscriptions {
 public:
  // Cheap if the subscriptions are unchanged. Otherwise returns a warning for each pattern that cannot be compiled.
  std::vector<std::string> update(const ClusterConfigs& configs);
  uint64_t version() const { return version_; }  // rises with each change
  ClientSubscription of(const ClientIdentity& client) const;

 private:
  struct Rule {
    int32_t interval_ms = kDefaultIntervalMs;
    std::vector<std::string> metrics;
    std::map<std::string, std::shared_ptr<const re2::RE2>> patterns;  // by selector
  };
  using Values = std::map<std::string, std::string>;
  static Rule compile(Values values);

  ClusterConfigs configs_;
  std::map<std::string, Values> sources_;  // of rules_, by name
  std::vector<Rule> rules_;
  uint64_t version_ = 0;
};

}  // namespace moldau::telemetry
