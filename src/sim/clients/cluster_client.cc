#include "sim/clients/cluster_client.h"

#include <fmt/format.h>

#include <utility>

#include "protocol/messages/metadata.h"

namespace moldau::sim {

void ClusterClient::unanswered(const io::Endpoint& at, std::string_view request) {
  world_.report.violate(
      "I17", fmt::format("{} didn't answer a {} within {} s", at.host, request,
                         std::chrono::duration_cast<std::chrono::seconds>(kClientPatience).count()));
}

void ClusterClient::begin() {
  size_t index = world_.prng.below(world_.brokers.size());
  if (world_.brokers[index] == at_) index = (index + 1) % world_.brokers.size();  // the last one has failed
  if (world_.brokers[index] == silent_) index = (index + 1) % world_.brokers.size();
  open(world_.brokers[index], leader_of() ? &ClusterClient::ask_for_leader : &ClusterClient::ready);
}

void ClusterClient::open(const io::Endpoint& to, void (ClusterClient::*next)()) {
  const uint64_t attempt = ++attempt_;
  at_ = to;
  timer_ = world_.lane.after(std::chrono::seconds(3), [weak = weak_from_this(), attempt] {
    const auto self = weak.lock();
    if (!self || attempt != self->attempt_ || self->connection_) return;
    self->silent_ = self->at_;
    self->lose();
  });
  KafkaConnection::open(
      world_.runtime, world_.lane, to,
      [self = shared_from_this(), attempt, next](std::shared_ptr<KafkaConnection> connection) {
        if (attempt != self->attempt_) {
          if (connection) connection->close();
          return;
        }
        if (!connection) return self->lose();
        self->connection_ = std::move(connection);
        ((*self).*next)();
      });
}

void ClusterClient::lose() {
  ++attempt_;
  if (connection_) std::exchange(connection_, nullptr)->close();
  on_lost();
  after(moment(200), &ClusterClient::begin);
}

void ClusterClient::reconnect() {
  std::exchange(connection_, nullptr)->close();
  open(at_, &ClusterClient::ready);
}

void ClusterClient::after(Duration how_long, void (ClusterClient::*next)()) {
  timer_ = world_.lane.after(how_long, [weak = weak_from_this(), attempt = attempt_, next] {
    if (const auto self = weak.lock(); self && attempt == self->attempt_) ((*self).*next)();
  });
}

void ClusterClient::ask_for_leader() {
  const PartitionTarget& target = *leader_of();
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace().emplace_back().name = target.topic;
  call(request, 12, [this, &target](const Reply<protocol::MetadataResponse>& reply) {
    if (reply.message.topics.empty()) return lose();
    for (const auto& partition : reply.message.topics[0].partitions) {
      if (partition.partition_index != target.partition || partition.error_code != 0) continue;
      if (partition.leader_epoch < leader_epoch_)
        return lose();  // of a broker that is cut off; clients know better
      for (const auto& broker : reply.message.brokers) {
        if (broker.node_id != partition.leader_id) continue;
        leader_epoch_ = partition.leader_epoch;
        const io::Endpoint leader{std::string(broker.host), static_cast<uint16_t>(broker.port)};
        if (leader.host == at_.host && leader.port == at_.port) return on_ready();
        std::exchange(connection_, nullptr)->close();
        return open(leader, &ClusterClient::ready);
      }
    }
    lose();
  });
}

}  // namespace moldau::sim
