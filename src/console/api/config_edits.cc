#include "console/api/config_edits.h"

#include "base/defaults.h"
#include "config/cluster_keys.h"
#include "metadata/quorum_acks.h"
#include "metadata/quorum_opt_in.h"

namespace moldau::console {
namespace {

// With eligible leader replicas (KIP-966), the cluster has exactly one min ISR.
bool is_min_isr_of_elr(std::string_view key, const EditScope& scope) {
  return scope.has_elr && key == "min.insync.replicas";
}

bool needs_listener_prefix(std::string_view key) {
  return key.starts_with("ssl.keystore.") || key.starts_with("ssl.truststore.") || key == "ssl.key.password";
}

}  // namespace

std::optional<std::string_view> read_only_reason(const config::Key& key, const EditScope& scope) {
  if (scope.runs_moldau && (key.effect == config::Effect::kRefuse || key.name == "metric.reporters"))
    return "unsupported";
  if (key.update == config::UpdateMode::kReadOnly ||
      (scope.runs_moldau && key.effect == config::Effect::kAtStart))
    return "restart";
  if (needs_listener_prefix(key.name)) return "listener";
  if (!scope.is_one_broker && key.update == config::UpdateMode::kPerBroker) return "broker";
  if (scope.is_one_broker &&
      (is_cluster_key(key.name) || key.name == kDefaultsKey || key.name == kQuorumRequiredAcks ||
       key.name == kQuorumAcksOptIn || is_min_isr_of_elr(key.name, scope)))
    return "cluster";
  if (key.name == kQuorumRequiredAcks && !scope.has_quorum_acks) return "feature";
  return std::nullopt;
}

bool is_removable(std::string_view key, const EditScope& scope) {
  return !is_min_isr_of_elr(key, scope) || scope.has_default_min_isr;
}

}  // namespace moldau::console
