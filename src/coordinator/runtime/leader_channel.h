// LeaderChannel: delivers items to the brokers that lead their partitions. Items that arrive during one task, or while a broker is
// busy, share a request if they wait for the same replicas (ConnectionSlots).
// A subclass says where an item goes, builds the requests and handles the results.
//
// Invariants
//   LC1  Each submitted item gets one on_result(), never inside submit(). close() drops the rest.
//   LC2  No item waits for a broker that the image shows as fenced.
//   QuorumApart  An item that waits for a quorum shares no connection with one that waits for a whole ISR.
//
// Owner: one lane, which has its own connections.
#pragma once
#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "coordinator/runtime/connection_slots.h"
#include "io/lifetime.h"
#include "io/logger.h"
#include "metadata/cluster_image.h"
#include "metadata/quorum_acks.h"
#include "metadata/quorum_opt_in.h"
#include "net/brokers/broker_link.h"
#include "ports/peer.h"

namespace moldau {

struct ChannelParts {
  io::Lane& lane;
  io::Logger& logger;
  ports::PeersPort& peers;
  BrokerId self;
  std::string listener;  // inter.broker.listener.name
  Duration request_timeout;
  size_t max_connections;  // to one broker; as many again for quorum topics
};

struct ItemDestination {
  BrokerId leader;
  AckCondition condition;
};

template <class Item>
class LeaderChannel {
 public:
  LeaderChannel(ChannelParts parts, std::string client_id)
      : p_(std::move(parts)), client_id_(std::move(client_id)) {}
  virtual ~LeaderChannel() = default;
  LeaderChannel(const LeaderChannel&) = delete;
  LeaderChannel& operator=(const LeaderChannel&) = delete;

  void on_image(std::shared_ptr<const ClusterImage> image) {
    image_ = std::move(image);
    for (auto at = links_.begin(); at != links_.end();) {
      if (!at->second.endpoint || endpoint_of(at->first.first) == at->second.endpoint) {
        ++at;
        continue;
      }
      Link link = std::move(at->second);
      at = links_.erase(at);
      for (auto& [slot, connection] : link.connections) {
        connection.peer.reset();
        for (auto& [number, items] : connection.in_flight)
          for (Item& item : items) on_result(std::move(item), ErrorCode::kNetworkException);
        for (Item& item : connection.queue) on_result(std::move(item), ErrorCode::kNetworkException);
      }
    }
  }

  void close() {
    lifetime_.end();
    retry_timer_.cancel();
    links_.clear();
    incoming_.clear();
    retries_.clear();
  }

 protected:
  using ErrorsDone = std::move_only_function<void(std::vector<ErrorCode>)>;

  // With an error, the item is not sent and on_result() gets that code, which may be NONE.
  virtual std::expected<ItemDestination, ErrorCode> destination_of(const Item& item) const = 0;
  // Removes the items of one request from a queue that is not empty.
  virtual std::vector<Item> take(std::deque<Item>& queue) const = 0;
  // `peer` is null for this broker. `items` is valid until `done`, which gets a code for each and does not run inside send().
  virtual void send(ports::Peer* peer, const std::vector<Item>& items, ErrorsDone done) = 0;
  virtual void on_result(Item item, ErrorCode error) = 0;

  const ChannelParts& parts() const { return p_; }
  const ClusterImage& image() const { return *image_; }

  ItemDestination destination(const TopicImage& topic, const PartitionRegistration& partition) const {
    AckCondition condition;
    for (const int32_t id : partition.isr.raw()) condition.isr.emplace_back(id);
    std::ranges::sort(condition.isr);
    const int32_t quorum = quorum_required_acks(*image_, topic.name);
    if (quorum > 0 && quorum < std::ssize(condition.isr) && !quorum_acks_opt_in(*image_, topic.name))
      condition.quorum = quorum;
    return {partition.leader, std::move(condition)};
  }

  void submit(Item item) {
    ASSERT(p_.lane.inside(), "a channel belongs to its lane");
    if (!lifetime_.watch().alive()) return;
    incoming_.push_back(std::move(item));
    if (incoming_.size() == 1) p_.lane.post(lifetime_.guard([this] { route(); }));
  }

  void submit_after(Duration delay, Item item) {
    const auto at = retries_.emplace(p_.lane.clock().now() + delay, std::move(item));
    if (at == retries_.begin()) set_retry_timer();
  }

  // For send(): a local call may complete at once.
  ErrorsDone deferred(ErrorsDone done) {
    return [&lane = p_.lane, done = std::move(done)](std::vector<ErrorCode> errors) mutable {
      lane.post([done = std::move(done), errors = std::move(errors)]() mutable { done(std::move(errors)); });
    };
  }

 private:
  // Kafka handles one request of a connection at a time, so more would only make the requests smaller.
  static constexpr size_t kMaxInFlight = 4;

  struct Connection {
    std::unique_ptr<ports::Peer> peer;  // null for this broker
    std::deque<Item> queue;
    std::map<uint64_t, std::vector<Item>> in_flight;
  };
  struct Link {
    std::optional<io::Endpoint> endpoint;  // empty for this broker
    ConnectionSlots slots;
    std::map<size_t, Connection> connections;  // by slot
  };
  using LinkKey = std::pair<BrokerId, bool>;  // true: for quorum topics

  std::optional<io::Endpoint> endpoint_of(BrokerId id) const {
    return net::address_of(*image_, id, p_.listener);
  }

  Connection* connection_to(const ItemDestination& to) {
    const LinkKey key{to.leader, to.condition.quorum > 0};
    auto at = links_.find(key);
    if (at == links_.end()) {
      auto endpoint = to.leader == p_.self ? std::nullopt : endpoint_of(to.leader);
      if (!endpoint && to.leader != p_.self) return nullptr;
      at = links_.emplace(key, Link{std::move(endpoint), ConnectionSlots(p_.max_connections), {}}).first;
    }
    Link& link = at->second;
    Connection& connection = link.connections[link.slots.acquire(to.condition)];
    if (link.endpoint && !connection.peer)
      connection.peer = p_.peers.open(p_.lane, *link.endpoint, {.client_id = client_id_});
    return &connection;
  }

  void route() {
    for (Item& item : std::exchange(incoming_, {})) {
      const auto to = destination_of(item);
      if (Connection* connection = to ? connection_to(*to) : nullptr)
        connection->queue.push_back(std::move(item));
      else
        on_result(std::move(item), to ? ErrorCode::kLeaderNotAvailable : to.error());
    }
    for (auto& [key, link] : links_)
      for (auto& [slot, connection] : link.connections) send_queued(key, slot, connection);
  }

  void send_queued(LinkKey key, size_t slot, Connection& connection) {
    while (!connection.queue.empty() && (!connection.peer || connection.in_flight.size() < kMaxInFlight)) {
      const uint64_t number = ++last_request_;
      const std::vector<Item>& items = connection.in_flight[number] = take(connection.queue);
      send(connection.peer.get(), items,
           lifetime_.guard([this, key, slot, number](const std::vector<ErrorCode>& errors) {
             on_response(key, slot, number, errors);
           }));
    }
  }

  // A link that is removed destroys its peers, which then do not respond.
  void on_response(LinkKey key, size_t slot, uint64_t number, const std::vector<ErrorCode>& errors) {
    Link& link = links_.at(key);
    Connection& connection = link.connections.at(slot);
    std::vector<Item> items = std::move(connection.in_flight.extract(number).mapped());
    link.slots.release(slot, items.size());
    for (size_t i = 0; i < items.size(); ++i) on_result(std::move(items[i]), errors.at(i));
    send_queued(key, slot, connection);
  }

  void set_retry_timer() {
    if (retries_.empty()) return;
    retry_timer_ = p_.lane.at(retries_.begin()->first, [this] {
      while (!retries_.empty() && retries_.begin()->first <= p_.lane.clock().now())
        submit(std::move(retries_.extract(retries_.begin()).mapped()));
      set_retry_timer();
    });
  }

  const ChannelParts p_;
  const std::string client_id_;
  std::shared_ptr<const ClusterImage> image_ = std::make_shared<const ClusterImage>();
  std::vector<Item> incoming_;
  std::map<LinkKey, Link> links_;
  uint64_t last_request_ = 0;
  std::multimap<Instant, Item> retries_;
  io::Timer retry_timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
