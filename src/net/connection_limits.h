// ConnectionLimits: which new connections a broker, or a controller, accepts. A node of both roles has one for each role, as
// Kafka has (KIP-402).
//
// Invariants
//
//   L1  max.connections.per.ip, its overrides and listener.name.X.max.connections bind every connection
//
//   L2  max.connections binds all listeners together, except the protected one. That listener has the same limit for itself.
//       While the total is above the limit, clients of the other listeners are closed (leave_if_excess)
//
//   L3  at most `descriptors` connections belong to clients, and at most `descriptors + reserve` are open. Clients of the
//       protected listener may use half of the reserve
//
//   L4  clients can't keep other nodes out, even if they share a listener. A connection that L2 or L3 would refuse is accepted
//       provisionally, and stays if its first request comes from a node
//
// Shared by all lanes and so behind a lock; taken only when a connection comes, sends its first request, or goes.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "net/descriptor_shares.h"

namespace moldau::net {

class ConnectionLimits {
 public:
  static constexpr int64_t kMaxProvisional = 64;

  using Counts = std::map<std::string, int, std::less<>>;
  struct Options {
    int max_connections = 2147483647;
    int max_per_address = 2147483647;
    Counts per_address;                                 // overrides, by address as Socket::peer() spells it
    Counts per_listener;                                // listener.name.X.max.connections
    std::set<std::string, std::less<>> node_listeners;  // those that other nodes connect to
    std::string protected_listener;  // the inter-broker listener, if the broker has others too
    SocketShare sockets;
  };

  enum class Kind { kNone, kClient, kProvisional, kNode };
  struct Entry {  // one connection
    std::string address;
    std::string listener;
    Kind kind = Kind::kNone;  // kNone: not counted
  };
  struct Refusal {
    std::string reason;
    bool crowded = false;  // closing a provisional connection would make room
  };

  explicit ConnectionLimits(Options options) : options_(std::move(options)) {}

  // Counts a new connection as a client or provisionally, and sets its kind.
  std::optional<Refusal> admit(Entry& entry);
  // The first request has arrived, or the time for it is over. After a refusal the caller closes the connection.
  std::optional<Refusal> identify(Entry& entry, bool is_node);
  void leave(Entry& entry);
  // L2. True: the connection no longer counts, and the caller closes it.
  bool leave_if_excess(Entry& entry);
  bool has_excess() const;

  void set_options(Options options);

 private:
  std::optional<std::string> refuse_any(const Entry& entry) const;     // L1
  std::optional<std::string> refuse_client(const Entry& entry) const;  // L2, L3
  void set_kind(Entry& entry, Kind kind);
  int64_t count(Kind kind) const { return by_kind_[static_cast<size_t>(kind)]; }
  int64_t established() const { return count(Kind::kClient) + count(Kind::kNode); }

  Options options_;
  mutable std::mutex mutex_;  // a leaf: nothing is called while it is held
  Counts by_address_, by_listener_;
  std::array<int64_t, 4> by_kind_{};
};

}  // namespace moldau::net
