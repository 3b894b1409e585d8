#include "replication/repair/driver/repair_peers.h"
#include "metadata/peers.h"

#include <utility>

namespace moldau {
namespace {

constexpr protocol::VersionRange kRepairFetchVersions{13, 18};  // with topic ids
constexpr Duration kRepairFetchTimeout = std::chrono::seconds(10);

RepairPeers::Response failed_repair_fetch(ErrorCode error) {
  RepairPeers::Response response;
  response.data.error_code = static_cast<int16_t>(error);
  return response;
}

}  // namespace

std::optional<std::vector<RepairSource>> RepairPeers::sources(const TopicPartition& id) const {
  const ClusterImage& image = p_.images.current(lane_);
  const PartitionRegistration* partition = image.partition(id);
  if (!partition || !partition->replicas.contains(p_.self)) return std::nullopt;
  const bool leader_coordinates = !partition->has_leader() || runs_moldau(image, partition->leader);
  std::vector<RepairSource> sources;
  for (const int32_t number : partition->replicas.raw()) {
    const BrokerId replica(number);
    if (number < 0 || replica == p_.self) continue;
    const BrokerRegistration* broker = image.broker(replica);
    const bool in_sync = partition->isr.contains(replica) || partition->elr.contains(replica);
    // The log of a replica that is being added may stem from an earlier assignment, for which compaction did not wait.
    const bool awaited = in_sync || !partition->adding_replicas.contains(replica);
    sources.push_back({.id = replica,
                       .reachable = broker && !broker->fenced,
                       .serves_repairs = runs_moldau(image, replica),
                       .in_sync = in_sync,
                       .coordinated = leader_coordinates && awaited && runs_moldau(image, replica),
                       .both_in_sync = in_sync && partition->isr.contains(p_.self),
                       .is_new = !awaited});
  }
  return sources;
}

net::BrokerLink& RepairPeers::connection(BrokerId broker) {
  const net::BrokerLink::Parts link{lane_, p_.peers, [this] { return &p_.images.current(lane_); },
                                    p_.listener, "broker-" + std::to_string(p_.self.value) + "-repair"};
  return connections_.try_emplace(broker, link, broker).first->second;
}

void RepairPeers::fetch(BrokerId broker, const Request& wanted,
                        std::move_only_function<void(Response)> done) {
  ports::Kept<protocol::FetchRequest> kept;
  protocol::FetchRequest& request = kept.message;
  request.repair = static_cast<int8_t>(wanted.kind);  // no replica id: it must never count as progress
  request.max_bytes = wanted.max_bytes;
  request.isolation_level = wanted.lists_aborted ? 1 : 0;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = wanted.id.topic_id;
  auto& partition = topic.partitions.emplace_back();
  partition.partition = wanted.id.partition.value;
  partition.fetch_offset = wanted.offset.value;
  partition.partition_max_bytes = wanted.max_bytes;
  ports::ask<protocol::FetchRequest>(
      connection(broker), std::move(kept), kRepairFetchTimeout,
      [done = std::move(done)](Result<ports::Replied<protocol::FetchResponse>>&& reply) mutable {
        if (!reply) return done(failed_repair_fetch(ErrorCode::kNetworkException));
        auto& topics = reply->message.responses;
        if (topics.size() != 1 || topics.front().partitions.size() != 1)  // as for a throttled consumer
          return done(failed_repair_fetch(ErrorCode::kReplicaNotAvailable));
        done({std::move(topics.front().partitions.front()), std::move(reply->frame)});
      },
      kRepairFetchVersions);
}

void RepairPeers::notify(BrokerId broker, const Request& request) {
  if (!runs_moldau(p_.images.current(lane_), broker)) return;
  fetch(broker, request, [](const Response&) {});
}

}  // namespace moldau
