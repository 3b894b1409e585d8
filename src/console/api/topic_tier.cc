#include "console/api/topic_tier.h"

#include <fmt/format.h>

#include "admin/health/storage_report.h"
#include "config/value.h"
#include "metadata/cluster_image.h"
#include "operations/storage/storage_nodes.h"
#include "protocol/reports.h"

namespace moldau::console {

bool is_tiered_topic(const Call& call, const std::string& topic) {
  const std::string* enabled = call.image.config(ConfigType::kTopic, topic, "remote.storage.enable");
  return enabled && config::parse_boolean(*enabled) == true;
}

std::map<int32_t, json::Value> find_page_tiers(const Call& call, const client::TopicInfo& page,
                                               Warnings& warnings) {
  std::map<int32_t, json::Value> tiers;
  if (!is_tiered_topic(call, page.name)) return tiers;
  std::set<int32_t> leaders;
  for (const client::PartitionInfo& partition : page.partitions)
    if (partition.has_leader()) leaders.insert(partition.leader.value);
  client::StorageNodes nodes(call.cluster, call.cluster.short_timeout());
  std::set<BrokerId> unresponsive;
  for (const auto& [leader, report] :
       nodes.ask(leaders, client::storage_query(StorageAction::kDescribeTier, page.name))) {
    const ErrorCode error = report ? ErrorCode::kNone : report.error().code;
    if (error == ErrorCode::kBrokerNotAvailable || error == ErrorCode::kRequestTimedOut)
      unresponsive.emplace(leader);
    if (!report) continue;
    for (const health::TieredPartition& p : report->tier.partitions)
      if (p.is_loaded)
        tiers[p.partition] = json::Object{{"local_start_offset", p.local_start},
                                          {"local_bytes", p.local_bytes},
                                          {"remote_bytes", p.remote_bytes},
                                          {"lag_bytes", p.lag_bytes}};
    for (const health::TierProblem& problem : report->tier.problems)
      warnings.add(fmt::format("Broker {}: {}", leader, problem.message));
  }
  warnings.add_unresponsive(unresponsive, "remote sizes");
  return tiers;
}

}  // namespace moldau::console
