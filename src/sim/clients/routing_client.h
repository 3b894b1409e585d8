// RoutingClient: a client that sends one request at a time, each to the leader or coordinator that it is meant for. A request
// that times out may still arrive later.
// Owner: one lane of a client node.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/error_code.h"
#include "sim/clients/client_world.h"
#include "sim/clients/kafka_connection.h"

namespace moldau::sim {

struct Destination {
  enum class Kind : uint8_t { kAnyBroker, kBroker, kGroup, kTransaction, kShareState, kPartition };
  Kind kind = Kind::kAnyBroker;
  std::string name = {};  // of the broker, the group, the transactional id, the share partition or the topic
  int32_t partition = 0;
  auto operator<=>(const Destination&) const = default;
};

// A request without a response counts as a network error.
template <class Response>
ErrorCode error_in(const Response* response) {
  return response ? static_cast<ErrorCode>(response->error_code) : ErrorCode::kNetworkException;
}

class RoutingClient {
 public:
  using Located = std::function<void(const io::Endpoint*)>;
  static constexpr Duration kAttemptTimeout = std::chrono::milliseconds(1500);

  explicit RoutingClient(const ClientWorld& world) : world_(world) {}
  ~RoutingClient();
  RoutingClient(const RoutingClient&) = delete;
  RoutingClient& operator=(const RoutingClient&) = delete;

  // `done` gets null if there is no response. The request's views stay valid until then.
  template <class Request>
  void send(const Destination& to, Request request, int16_t version,
            std::function<void(const typename Request::Response*)> done, Duration timeout = kAttemptTimeout) {
    locate(to, [this, request = std::move(request), version, done = std::move(done),
                timeout](const io::Endpoint* at) {
      if (!at) return done(nullptr);
      send_to(*at, request, version, done, timeout);
    });
  }
  // Runs `next` after a random pause.
  void pause(int64_t max_ms, std::function<void()> next);
  // After an error: looks up all destinations again, then pauses.
  void back_off(std::function<void()> next);
  // `located` gets null if the lookup fails.
  void locate(const Destination& to, const Located& located);
  // Closes all connections, as the end of a process does.
  void disconnect();

 private:
  template <class Request>
  void send_to(const io::Endpoint& at, const Request& request, int16_t version,
               const std::function<void(const typename Request::Response*)>& done,
               Duration timeout = kAttemptTimeout) {
    connect(
        at, timeout, [done] { done(nullptr); },
        [this, request, version, done](KafkaConnection& connection) {
          connection.call(request, version, [this, attempt = std::weak_ptr(attempt_), done](auto reply) {
            if (attempt.expired()) return;
            end_attempt();
            done(reply ? &reply->message : nullptr);
          });
        });
  }
  // Starts an attempt, which ends with end_attempt() or with `failed`.
  void connect(const io::Endpoint& at, Duration timeout, const std::function<void()>& failed,
               const std::function<void(KafkaConnection&)>& connected);
  void end_attempt();
  void find_leader(const Destination& to, const Located& found);
  void find_coordinator(const Destination& to, const Located& found);
  const io::Endpoint& any_broker() const;

  const ClientWorld& world_;
  std::map<Destination, io::Endpoint> known_;
  std::map<std::string, std::shared_ptr<KafkaConnection>> connections_;  // by host
  std::shared_ptr<char> attempt_;  // callbacks of other attempts do nothing
  std::string
      silent_host_;  // the last one that timed out or refused; lookups avoid it, as those of stock clients do
  io::Timer timer_;
};

}  // namespace moldau::sim
