#include "sim/clients/routing_client.h"

#include <algorithm>

#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/metadata.h"

namespace moldau::sim {

RoutingClient::~RoutingClient() {
  disconnect();
}

void RoutingClient::disconnect() {
  end_attempt();
  for (const auto& [host, connection] : connections_) connection->close();
}

void RoutingClient::pause(int64_t max_ms, std::function<void()> next) {
  timer_ = world_.lane.after(from_ms(world_.prng.between(1, max_ms)), std::move(next));
}

void RoutingClient::back_off(std::function<void()> next) {
  known_.clear();
  pause(150, std::move(next));
}

void RoutingClient::end_attempt() {
  attempt_.reset();
  timer_.cancel();
}

void RoutingClient::connect(const io::Endpoint& at, Duration timeout, const std::function<void()>& failed,
                            const std::function<void(KafkaConnection&)>& connected) {
  attempt_ = std::make_shared<char>();
  timer_ = world_.lane.after(timeout, [this, host = at.host, failed] {
    attempt_.reset();
    silent_host_ = host;
    if (auto entry = connections_.extract(host)) entry.mapped()->close();
    failed();
  });
  if (const auto open = connections_.find(at.host); open != connections_.end() && open->second->open())
    return connected(*open->second);
  KafkaConnection::open(world_.runtime, world_.lane, at,
                        [this, attempt = std::weak_ptr(attempt_), host = at.host, failed,
                         connected](const std::shared_ptr<KafkaConnection>& connection) {
                          if (attempt.expired()) {
                            if (connection) connection->close();
                            return;
                          }
                          if (connection) return connected(*(connections_[host] = connection));
                          silent_host_ = host;
                          end_attempt();
                          failed();
                        });
}

const io::Endpoint& RoutingClient::any_broker() const {
  size_t index = world_.prng.below(world_.brokers.size());
  if (world_.brokers[index].host == silent_host_) index = (index + 1) % world_.brokers.size();
  return world_.brokers[index];
}

void RoutingClient::locate(const Destination& to, const Located& located) {
  if (to.kind == Destination::Kind::kAnyBroker) return located(&any_broker());
  if (to.kind == Destination::Kind::kBroker)
    return located(&*std::ranges::find(world_.brokers, to.name, &io::Endpoint::host));
  if (const auto at = known_.find(to); at != known_.end()) {
    const io::Endpoint endpoint = at->second;
    return located(&endpoint);
  }
  const Located found = [this, to, located](const io::Endpoint* at) {
    if (at) known_[to] = *at;
    located(at);
  };
  to.kind == Destination::Kind::kPartition ? find_leader(to, found) : find_coordinator(to, found);
}

void RoutingClient::find_leader(const Destination& to, const Located& found) {
  const auto topic = std::make_shared<std::string>(to.name);
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace().emplace_back().name = *topic;
  send_to(any_broker(), request, 12,
          [topic, index = to.partition, found](const protocol::MetadataResponse* response) {
            if (!response || response->topics.empty()) return found(nullptr);
            for (const auto& partition : response->topics[0].partitions) {
              for (const auto& broker : response->brokers) {
                if (partition.partition_index != index || broker.node_id != partition.leader_id) continue;
                const io::Endpoint at{std::string(broker.host), static_cast<uint16_t>(broker.port)};
                return found(&at);
              }
            }
            found(nullptr);
          });
}

void RoutingClient::find_coordinator(const Destination& to, const Located& found) {
  const auto key = std::make_shared<std::string>(to.name);
  protocol::FindCoordinatorRequest request;
  request.coordinator_keys = {*key};
  if (to.kind != Destination::Kind::kGroup)
    request.key_type = to.kind == Destination::Kind::kTransaction ? 1 : 2;
  send_to(any_broker(), request, 6, [key, found](const protocol::FindCoordinatorResponse* response) {
    if (!response || response->coordinators.at(0).error_code != 0) return found(nullptr);
    const auto& coordinator = response->coordinators[0];
    const io::Endpoint at{std::string(coordinator.host), static_cast<uint16_t>(coordinator.port)};
    found(&at);
  });
}

}  // namespace moldau::sim
