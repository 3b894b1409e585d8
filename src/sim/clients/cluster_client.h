// ClusterClient: a client that finds the leader of its partition, or any broker, and begins anew whenever something fails.
// Every request has an end: an answer, or the client gives up, and if the node was well all the time, that breaks I17.
// Owner: one lane of a client node.
#pragma once
#include <memory>
#include <string>
#include <utility>

#include "sim/clients/client_world.h"
#include "sim/clients/kafka_connection.h"

namespace moldau::sim {

inline constexpr Duration kClientPatience = std::chrono::seconds(9);  // with a request
inline constexpr int32_t kRequestTimeoutMs = 3000;                    // what requests ask for

class ClusterClient : public std::enable_shared_from_this<ClusterClient> {
 public:
  explicit ClusterClient(ClientWorld& world) : world_(world) {}
  virtual ~ClusterClient() = default;
  void start() { begin(); }
  void end() {  // its connection holds it
    ++attempt_;
    timer_.cancel();
    if (connection_) std::exchange(connection_, nullptr)->close();
  }

 protected:
  // Finds a connection, then calls on_ready(); again, a little later, after each lose().
  virtual void on_ready() = 0;
  virtual void on_lost() = 0;  // the connection is gone, answers won't come
  // Whose leader is wanted; null: any broker will do.
  virtual const PartitionTarget* leader_of() const { return nullptr; }
  void lose();
  void reconnect();  // to the same broker, while no request is in flight
  void after(Duration how_long, void (ClusterClient::*next)());
  Duration moment(int64_t most_ms) {
    return std::chrono::milliseconds(1 + world_.prng.below(static_cast<uint64_t>(most_ms)));
  }

  template <class Request, class OnReply>
  void call(const Request& request, int16_t version, OnReply on_reply) {
    const auto timer = std::make_shared<io::Timer>();
    *timer = world_.lane.after(kClientPatience, [weak = weak_from_this(), attempt = attempt_, at = at_,
                                                 sent = world_.lane.clock().now()] {
      const auto self = weak.lock();
      if (!self || attempt != self->attempt_) return;
      if (self->world_.was_well(at, self->world_.lane.clock().now() - sent))
        self->unanswered(at, Request::kName);
      self->silent_ = at;
      self->lose();
    });
    connection_->call(request, version,
                      [self = shared_from_this(), attempt = attempt_, timer, on_reply](auto reply) mutable {
                        timer->cancel();
                        if (attempt != self->attempt_) return;
                        if (!reply) return self->lose();
                        on_reply(*reply);
                      });
  }

  ClientWorld& world_;
  std::shared_ptr<KafkaConnection> connection_;
  io::Endpoint at_;
  io::Endpoint
      silent_;  // the last that left a request unanswered; real clients ask on a connection that works
  int32_t leader_epoch_ = -1;

 private:
  void unanswered(const io::Endpoint& at, std::string_view request);  // I17
  void begin();
  void open(const io::Endpoint& to, void (ClusterClient::*next)());
  void ask_for_leader();
  void ready() { on_ready(); }

  uint64_t attempt_ = 0;  // what belongs to earlier ones doesn't count
  io::Timer timer_;
};

}  // namespace moldau::sim
