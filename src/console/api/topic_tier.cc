#include "console/api/topic_tier.h"

#include <fmt/format.h>

#include "admin/health/storage_report.h"
#include "config/value.h"
#include "console/api/broker_requests.h"
#include "metadata/cluster_image.h"
#include "protocol/messages/describe_cluster.h"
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
  protocol::DescribeClusterRequest request;
  request.storage.action = std::to_underlying(StorageAction::kDescribeTier);
  request.storage.topic_name = page.name;
  std::map<BrokerId, protocol::DescribeClusterRequest> requests;
  for (const client::PartitionInfo& partition : page.partitions)
    if (partition.has_leader()) requests.emplace(partition.leader, request);
  BrokerRequests brokers(call.cluster);
  for (const auto& [leader, reply] : brokers.send(std::move(requests))) {
    const auto report = health::read_storage_report(reply.message);
    if (!report) continue;
    for (const health::TieredPartition& p : report->tier.partitions)
      if (p.is_loaded)
        tiers[p.partition] = json::Object{{"local_start_offset", p.local_start},
                                          {"local_bytes", p.local_bytes},
                                          {"remote_bytes", p.remote_bytes},
                                          {"lag_bytes", p.lag_bytes}};
    for (const health::TierProblem& problem : report->tier.problems)
      warnings.add(fmt::format("Broker {}: {}", leader.value, problem.message));
  }
  warnings.add_unresponsive(brokers.unresponsive(), "remote sizes");
  return tiers;
}

}  // namespace moldau::console
