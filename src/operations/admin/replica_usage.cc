#include "operations/admin/replica_usage.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace moldau::client {
namespace {

void add_usage(ReplicaUsage& usage, int32_t broker, const protocol::DescribeLogDirsResponse& response) {
  const auto note = [&](int16_t code) {
    if (code != 0) usage.failures.emplace(broker, answer_error(fmt::format("broker {}", broker), code));
  };
  note(response.error_code);
  for (const auto& dir : response.results) {
    note(dir.error_code);
    if (dir.error_code == 0 && !dir.is_cordoned)
      usage.disks[broker].push_back({dir.total_bytes, dir.usable_bytes});
    for (const auto& topic : dir.topics)
      for (const auto& p : topic.partitions)
        if (!p.is_future_key) usage.replicas[{std::string(topic.name), p.partition_index, broker}] = p;
  }
}

}  // namespace

const ReplicaUsage::Replica* ReplicaUsage::find(const std::string& topic, int32_t partition,
                                                int32_t broker) const {
  const auto at = replicas.find({topic, partition, broker});
  return at == replicas.end() ? nullptr : &at->second;
}

std::optional<int64_t> ReplicaUsage::size_of(const std::string& topic, const PartitionInfo& partition) const {
  std::optional<int64_t> size;
  for (const int32_t broker : partition.isr)
    if (const Replica* replica = find(topic, partition.index, broker))
      size = std::max(size.value_or(0), replica->partition_size);
  return size;
}

std::optional<int64_t> ReplicaUsage::sum(const std::string& topic, std::span<const PartitionInfo> partitions,
                                         int64_t Replica::*field) const {
  int64_t total = 0;
  for (const PartitionInfo& partition : partitions) {
    for (const int32_t broker : partition.replicas) {
      if (broker < 0) continue;
      const Replica* replica = find(topic, partition.index, broker);
      if (!replica || replica->*field < 0) return std::nullopt;
      total += replica->*field;
    }
  }
  return total;
}

ReplicaUsage read_replica_usage(Cluster& cluster, Duration limit,
                                const protocol::DescribeLogDirsRequest& request) {
  using Request = protocol::DescribeLogDirsRequest;
  std::vector<Cluster::Ask<Request>> asks;
  asks.reserve(cluster.brokers().size());
  for (const auto& entry : cluster.brokers()) asks.push_back({entry.first, request});
  const auto replies = cluster.ask_each(std::span(std::as_const(asks)), Request::kVersions, limit);
  ReplicaUsage usage;
  for (size_t i = 0; i < asks.size(); ++i) {
    const int32_t broker = asks[i].broker.value;
    if (replies[i])
      add_usage(usage, broker, replies[i]->message);
    else
      usage.failures[broker] = {replies[i].error().code,
                                fmt::format("broker {}: {}", broker, replies[i].error().message)};
  }
  return usage;
}

}  // namespace moldau::client
