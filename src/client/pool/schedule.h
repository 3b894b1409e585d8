// Schedule: decides which waiting call runs next, on which client, and when a client closes. Pure.
//
// A slot is the place of one client and its thread. It is free, running a call, idle, or closing.
//
// Invariants
//   S1  A call reuses only a client with the same key. A login always gets a new client.
//   S2  No call starts on a client that has been idle for kMaxIdle, or was made kMaxAge ago.
//   S3  Each user has a share of the running calls and of the queue, and all logins together have one. The user with the fewest
//       running calls goes first.
#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/time.h"
#include "client/pool/clients.h"

namespace moldau::client {

struct ClientKey {
  std::string listener;
  bool uses_tls = false;
  std::optional<io::Endpoint> own_address;
  std::optional<Identity> identity;

  bool operator==(const ClientKey&) const = default;
};

class Schedule {
 public:
  static constexpr size_t kMaxClients = 12;
  struct Share {
    size_t running, waiting;
  };
  static constexpr Share kAll{6, 64}, kOfUser{4, 24}, kOfLogins{2, 8};
  static constexpr Duration kMaxIdle = std::chrono::seconds(60);
  static constexpr Duration kMaxAge = std::chrono::minutes(5);

  struct Call {
    uint64_t id = 0;
    std::optional<ClientKey> key;  // none: a login
    Instant deadline;
  };
  struct Start {
    uint64_t call = 0;
    size_t slot = 0;
    bool reuses_client = false;  // otherwise the slot's client, if it has one, is replaced
  };

  // Allows as many clients as fit in `descriptors`, and at least one.
  void limit_descriptors(size_t descriptors, size_t brokers);

  bool add(Call call);  // false: too many are waiting
  std::optional<Start> start_next(Instant now);
  // `kept` is the key of the slot's client, if later calls may use it.
  void on_finished(size_t slot, std::optional<ClientKey> kept, Instant now);
  void forget(const Identity& identity);

  std::vector<uint64_t> take_overdue_calls(Instant now);
  // These slots are closing until on_closed().
  std::vector<size_t> take_expired_clients(Instant now);
  void on_closed(size_t slot);
  // When one of the two functions above next has a result.
  std::optional<Instant> next_expiry() const;

 private:
  enum class State : uint8_t { kFree, kRunning, kIdle, kClosing };
  struct Slot {
    State state = State::kFree;
    std::optional<ClientKey> key;  // none during a login
    Instant retires_at;            // because of its age, or because it was forgotten
    Instant idle_since;

    Instant expiry() const { return std::min(retires_at, idle_since + kMaxIdle); }
  };

  size_t count(State state) const;
  size_t running_beside(const Call& call) const;
  std::optional<size_t> reusable_slot(const Call& call, Instant now) const;
  std::optional<size_t> slot_for_new_client() const;

  size_t max_clients_ = kMaxClients;
  std::array<Slot, kMaxClients> slots_;
  std::vector<Call> waiting_;
};

}  // namespace moldau::client
