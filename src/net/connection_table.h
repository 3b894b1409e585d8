// ConnectionTable: the connections of one lane. Closes those that were idle for connections.max.idle.ms; while others wait for
// memory, also the one that holds most of it without moving, and the one that goes ahead (MemoryBudget M3) but takes too long.
// While requests wait for the ResponseBudget, it closes the connections that don't read their large responses.
// Owner: its lane.
#pragma once
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "io/logger.h"
#include "io/runtime.h"
#include "net/connection.h"
#include "net/connection_limits.h"

namespace moldau::quota {
class SharedConnectionRates;
}

namespace moldau::net {

struct ConnectionOptions {
  size_t max_frame_size = 104857600;             // socket.request.max.bytes
  size_t memory_limit = 256 << 20;               // bytes of requests and unsent answers, per lane
  Duration max_idle = std::chrono::minutes(10);  // connections.max.idle.ms; negative: for ever
  protocol::ListenerKind kind = protocol::ListenerKind::kBroker;
  // This lane has no more clients to close for max.connections: the others have to call close_excess(). May be empty.
  std::function<void()> on_excess;
  std::function<void(const io::Endpoint& peer)> on_closed;  // called for each connection; may be empty
  quota::SharedConnectionRates* rates = nullptr;            // null: new connections are not limited
  audit::AuditLog* audit = nullptr;
};

class ConnectionTable final : public ConnectionHost {
 public:
  static constexpr Duration kStallLimit = std::chrono::seconds(10);
  static constexpr Duration kTurn = std::chrono::seconds(30);  // to go ahead and finish
  // How long a provisional connection (ConnectionLimits L4) has for its first request.
  static constexpr Duration kIdentifyLimit = std::chrono::seconds(1);
  static constexpr Duration kUnreadLimit = std::chrono::seconds(3);
  // Sockets above a connection rate that wait to be closed. They count towards no limit, so further ones are closed at once.
  static constexpr size_t kMaxClosing = 16;

  ConnectionTable(io::Lane& lane, io::Runtime& runtime, ConnectionOptions options,
                  std::shared_ptr<ConnectionLimits> limits, api::RequestHandler& handler);
  ~ConnectionTable() override;

  // Takes over a socket that was accepted on the listener of that name. `sasl` is null if the listener has none.
  void add(std::unique_ptr<io::Socket> socket, const std::string& listener, SaslListener* sasl = nullptr);
  void close_all();
  // `reason` is empty for a connection that stays.
  void close_where(const std::function<std::string(const Connection&)>& reason);
  void close_revoked();  // SaslSession A6
  bool has_unsent_responses() const;
  // Closes the least recently active clients while the node has more connections than max.connections.
  void close_excess();
  std::vector<ports::ClientSample> sample_clients();
  size_t size() const { return connections_.size(); }
  const std::map<std::string, int64_t>& by_listener() const { return by_listener_; }
  const std::map<std::string, metrics::AuthenticationCounts>& authentications() const { return sasl_.counts; }

  io::Lane& lane() override { return lane_; }
  ChunkPool& chunks() override { return chunks_; }
  MemoryBudget& budget() override { return budget_; }
  const MemoryBudget& budget() const { return budget_; }
  ResponseBudget& responses() override { return responses_; }
  void wait_for_responses(int16_t api_key, io::Task resume) override;
  metrics::RequestMetrics& metrics() override { return metrics_; }
  const metrics::RequestMetrics& metrics() const { return metrics_; }
  api::RequestHandler& handler() override { return handler_; }
  io::BlockingPool& pool_for(const io::File& file) override;
  io::Logger& logger() override { return logger_; }
  size_t max_frame_size() const override { return options_.max_frame_size; }
  void first_request(Connection& connection, Bytes frame) override;
  void touched(Connection& connection) override;
  void ended(Connection& connection, std::string_view reason) override;

 private:
  struct Provisional {
    Connection* connection;
    io::Timer timer;
  };
  void close_later(std::unique_ptr<io::Socket> socket, Duration delay, std::string_view rate_key);
  void identify(Connection& connection, bool is_node);
  void forget_provisional(const Connection& connection);
  void make_room();
  void schedule_sweep();
  void sweep();
  bool give_up_stalled();  // false: nobody stalls
  void end_long_turn();
  void close_unread();

  io::Lane& lane_;
  io::Runtime& runtime_;
  io::Logger& logger_;
  ConnectionOptions options_;
  std::shared_ptr<ConnectionLimits> limits_;
  api::RequestHandler& handler_;
  ChunkPool chunks_;
  MemoryBudget budget_;
  ResponseBudget responses_;
  metrics::RequestMetrics metrics_;
  SaslLane sasl_;
  std::map<std::string, int64_t> by_listener_;          // open connections
  std::list<std::shared_ptr<Connection>> connections_;  // least recently active first
  std::list<Provisional> provisional_;                  // oldest first
  std::list<std::pair<std::unique_ptr<io::Socket>, io::Timer>> closing_;
  io::Timer sweep_timer_;
  Instant sweep_at_;
  const void* ahead_ = nullptr;  // who went ahead at the last sweep ...
  Instant ahead_since_;          // ... and when that was seen first
};

}  // namespace moldau::net
