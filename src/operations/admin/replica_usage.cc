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
    for (const auto& topic : dir.topics) {
      auto& replicas = usage.replicas[std::string(topic.name)];
      for (const auto& p : topic.partitions)
        if (!p.is_future_key) replicas.emplace_back(std::pair(p.partition_index, broker), p);
    }
  }
}

using Entry = ReplicaUsage::OfTopic::value_type;

std::span<const Entry> replicas_of(const ReplicaUsage& usage, const std::string& topic) {
  const auto found = usage.replicas.find(topic);
  return found == usage.replicas.end() ? std::span<const Entry>() : found->second;
}

const ReplicaUsage::Replica* find_replica(std::span<const Entry> replicas, int32_t partition,
                                          int32_t broker) {
  const std::pair key(partition, broker);
  const auto at = std::ranges::lower_bound(replicas, key, {}, &Entry::first);
  return at == replicas.end() || at->first != key ? nullptr : &at->second;
}

std::optional<int64_t> largest_in_sync(std::span<const Entry> replicas, const PartitionInfo& partition) {
  std::optional<int64_t> size;
  for (const int32_t broker : partition.isr)
    if (const auto* replica = find_replica(replicas, partition.index, broker))
      size = std::max(size.value_or(0), replica->partition_size);
  return size;
}

}  // namespace

const ReplicaUsage::Replica* ReplicaUsage::find(const std::string& topic, int32_t partition,
                                                int32_t broker) const {
  return find_replica(replicas_of(*this, topic), partition, broker);
}

std::optional<int64_t> ReplicaUsage::size_of(const std::string& topic, const PartitionInfo& partition) const {
  return largest_in_sync(replicas_of(*this, topic), partition);
}

std::optional<int64_t> ReplicaUsage::size_of(const TopicInfo& topic) const {
  const auto of_topic = replicas_of(*this, topic.name);
  int64_t total = 0;
  for (const PartitionInfo& partition : topic.partitions) {
    const auto size = largest_in_sync(of_topic, partition);
    if (!size) return std::nullopt;
    total += *size;
  }
  return total;
}

std::optional<int64_t> ReplicaUsage::sum(const std::string& topic, std::span<const PartitionInfo> partitions,
                                         int64_t Replica::*field) const {
  const auto of_topic = replicas_of(*this, topic);
  int64_t total = 0;
  for (const PartitionInfo& partition : partitions) {
    for (const int32_t broker : partition.replicas) {
      if (broker < 0) continue;
      const Replica* replica = find_replica(of_topic, partition.index, broker);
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
  for (auto& entry : usage.replicas)
    if (!std::ranges::is_sorted(entry.second, {}, &Entry::first))
      std::ranges::sort(entry.second, {}, &Entry::first);
  return usage;
}

ReplicaUsage read_replica_usage(Cluster& cluster, Duration limit, std::span<const TopicInfo> topics) {
  protocol::DescribeLogDirsRequest request{.topics = std::nullopt};
  if (topics.size() == 1) {
    auto& wanted = request.topics.emplace().emplace_back();
    wanted.topic = topics.front().name;
    for (const PartitionInfo& partition : topics.front().partitions)
      wanted.partitions.push_back(partition.index);
  }
  return read_replica_usage(cluster, limit, request);
}

}  // namespace moldau::client
