#include "admin/storage/storage_peers.h"

#include <fmt/format.h>

#include "metadata/peers.h"
#include "protocol/messages/describe_cluster.h"

namespace moldau::admin {

StoragePeers::Targets StoragePeers::targets(const ClusterImage& image) const {
  Targets found;
  for (const auto& [id, at] : parts_.voters()) {
    const ControllerRegistration* controller = image.controllers().find(id);
    if (controller && runs_moldau(controller->features)) found[id] = {&parts_.controllers, at};
  }
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    const RegisteredListener* at = broker.listener(parts_.inter_broker_listener);
    if (broker.fenced)
      found.erase(id);
    else if (parts_.brokers && at && runs_moldau(broker.features))
      found[id] = {parts_.brokers, {at->host, at->port}};
  });
  found.erase(parts_.self);
  return found;
}

void StoragePeers::send(const Target& target, const ports::StorageRequest& request, Done done) {
  ports::Kept<protocol::DescribeClusterRequest> kept;
  auto& storage = kept.message.storage;
  storage.action = std::to_underlying(request.action);
  storage.topic_name = kept.arena.keep(request.topic);
  storage.partition_index = request.partition.value;
  storage.bytes_per_second = request.bytes_per_second;
  const uint64_t key = next_++;
  open_[key] =
      target.port->open(home_, target.at, {.client_id = fmt::format("storage-probe-{}", parts_.self.value)});
  ports::ask<protocol::DescribeClusterRequest>(
      *open_[key], std::move(kept), kTimeout,
      [this, key, done = std::move(done)](
          const Result<ports::Replied<protocol::DescribeClusterResponse>>& reply) mutable {
        const auto closed_at_return = open_.extract(key);
        if (!reply) return done(std::unexpected(reply.error()));
        done(health::read_storage_report(reply->message));
      });
}

}  // namespace moldau::admin
