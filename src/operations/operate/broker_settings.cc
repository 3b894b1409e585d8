#include "operations/operate/broker_settings.h"

#include <fmt/format.h>

#include "config/alteration.h"
#include "config/auto_heal.h"
#include "config/cluster_keys.h"
#include "config/value.h"
#include "metadata/cordons.h"
#include "operations/admin/assignments.h"
#include "operations/admin/configs.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/incremental_alter_configs.h"

namespace moldau::client {
namespace {

// Empty if it is not set or cannot be read.
std::string read_cluster_default(Cluster& cluster, std::string_view key) {
  const std::vector<ConfigResource> defaults{{ConfigKind::kBroker, ""}};
  const auto described = describe_configs(cluster, defaults, {.keys = std::vector{key}});
  if (!described) return {};
  for (const ConfigEntry& entry : described->front().entries)
    if (entry.name == key) return entry.value.value_or("");
  return {};
}

std::set<int32_t> read_broker_list(Cluster& cluster, std::string_view key) {
  const std::string list = read_cluster_default(cluster, key);
  std::set<int32_t> ids;
  for (const std::string_view entry : config::split_list(list))
    if (const auto id = config::parse_integer(entry)) ids.insert(static_cast<int32_t>(*id));
  return ids;
}

Status alter_broker_list(Cluster& cluster, std::string_view key, config::Operation operation,
                         int32_t broker) {
  return alter_config(cluster, {ConfigKind::kBroker, ""}, "the cluster's configuration", key, operation,
                      std::to_string(broker));
}

// INVALID_REQUEST: the id has no keys, or the broker is not Moldau and changes only its own.
Status check_deletion(const auto& results) {
  for (const auto& result : results)
    if (result.error_code != 0 && result.error_code != static_cast<int16_t>(ErrorCode::kInvalidRequest))
      return std::unexpected(answer_error("its configuration", result.error_code, result.error_message));
  return {};
}

// AlterConfigs replaces all keys.
Status delete_all_keys(Cluster& cluster, int32_t broker) {
  const std::string name = std::to_string(broker);
  protocol::AlterConfigsRequest request;
  request.resources.push_back({static_cast<int8_t>(ConfigKind::kBroker), name, {}});
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  return check_deletion(reply->responses);
}

// Through any broker, because this one is down.
Status delete_cordon(Cluster& cluster, int32_t broker) {
  const std::string name = std::to_string(broker);
  protocol::IncrementalAlterConfigsRequest request;
  request.resources.push_back(
      {static_cast<int8_t>(ConfigKind::kBroker),
       name,
       {{kCordonedLogDirs, static_cast<int8_t>(config::Operation::kDelete), std::nullopt}}});
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  return check_deletion(reply->responses);
}

}  // namespace

void cordon_broker(Cluster& cluster, int32_t broker, const Warn& warn) {
  const std::string name = std::to_string(broker);
  const Status set = alter_config(cluster, {ConfigKind::kBroker, name}, "broker " + name, kCordonedLogDirs,
                                  config::Operation::kSet, "*");
  if (set)
    warn(
        fmt::format("broker {0} is cordoned, and gets no new replicas. To keep it after all, run `moldau "
                    "config alter broker {0} --delete {1}`",
                    broker, kCordonedLogDirs));
  else
    warn(fmt::format("broker {} may get new replicas, because it cannot be cordoned: {}", broker,
                     set.error().message));
}

void forget_broker(Cluster& cluster, int32_t broker, const Warn& warn) {
  await_current_metadata(cluster);
  for (const std::string_view key : {kAutoHealExcludedBrokers, kDemotedBrokers}) {
    if (!read_broker_list(cluster, key).contains(broker)) continue;
    if (const Status removed = alter_broker_list(cluster, key, config::Operation::kSubtract, broker);
        !removed)
      warn(fmt::format("broker {} stays in {}: {}", broker, key, removed.error().message));
  }
}

void delete_dynamic_configuration(Cluster& cluster, int32_t broker, bool is_voter, const Warn& warn) {
  await_current_metadata(cluster);
  if (const Status deleted = is_voter ? delete_cordon(cluster, broker) : delete_all_keys(cluster, broker);
      !deleted)
    warn(fmt::format("a new broker {} would get the dynamic settings of this one: {}", broker,
                     deleted.error().message));
}

}  // namespace moldau::client
