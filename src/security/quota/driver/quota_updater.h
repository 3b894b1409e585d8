// QuotaUpdater: keeps the node's quotas up to date with the metadata and the configuration, and frees the buckets of idle clients.
// Owner: the control lane.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "config/resolution.h"
#include "io/lifetime.h"
#include "io/runtime.h"
#include "metadata/client_quotas.h"
#include "ports/metrics.h"

namespace moldau::quota {

class NodeQuotas;
class SharedConnectionRates;

class QuotaUpdater {
 public:
  QuotaUpdater(io::Runtime& runtime, const config::Properties& given, std::vector<std::string> listeners);
  ~QuotaUpdater();

  void set_client_quotas(const PersistentMap<QuotaEntity, QuotaValues>& quotas);
  void set_listener_rates(const config::BrokerValues& values, const std::string& protected_listener);
  void add_metrics(metrics::Registry& registry) const;
  void stop();

  // These may be used on any lane.
  NodeQuotas& quotas() const { return *quotas_; }
  SharedConnectionRates& connection_rates(bool of_controllers) const;

 private:
  void set_address_rate(const std::optional<std::string>& name, std::optional<double> rate);
  void resolve_next();
  void expire_later();

  io::Runtime& runtime_;
  const std::vector<std::string> listeners_;  // their names
  std::unique_ptr<NodeQuotas> quotas_;
  PersistentMap<QuotaEntity, QuotaValues> applied_;
  // The host names that have a connection rate.
  std::map<std::string, double> unresolved_;
  std::map<std::string, std::vector<std::string>> resolved_;
  bool resolving_ = false;
  io::Timer expiry_;  // while there are quotas
  io::Lifetime running_;
};

}  // namespace moldau::quota
