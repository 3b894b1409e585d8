// CrashDetector: decides when a broker's process has ended, so that the controller need not wait for the session timeout.
// Pure; controller/driver/crash_watch makes the connections. Every controller has one, because a standby must already know
// the brokers' addresses when it takes over. Owner: the control lane.
//
// A probe is a TCP connection to a broker's listener. A learning probe finds an address that accepts. A checking probe tests
// whether that address still accepts.
//
// Invariants
//   K1  a refusal counts only at an address that accepted a probe in the same broker epoch
//   K2  only a suspect is checked. A broker is a suspect until its next heartbeat: from when its heartbeat connection closes,
//       from a failover if it ran in the previous active controller, and otherwise from half a session after a failover
//   K3  a crash takes two refusals in a row with no heartbeat in between, or the registration of the suspect's successor
//   K4  after a heartbeat from a broker that was reported as crashed, that broker epoch is never reported again
//   K5  at most kMaxProbes of each kind are in flight, and no probe is due while all brokers are known and send heartbeats
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "metadata/registrations.h"
#include "protocol/messages/broker_registration.h"

namespace moldau {

class CrashDetector {
 public:
  static constexpr size_t kMaxProbes = 12;

  struct Options {
    BrokerId self;                   // a broker in this process is never probed
    std::string preferred_listener;  // tried first
    Duration session_timeout{};
  };
  struct Address {
    std::string host;
    uint16_t port = 0;
    auto operator<=>(const Address&) const = default;
  };
  enum class Kind : uint8_t { kLearn, kCheck };
  struct Probe {
    uint64_t number = 0;
    Kind kind = Kind::kLearn;
    BrokerId broker;
    Address to;
  };
  struct ProbeResult {
    std::optional<Address> accepted_by;  // numeric, so that checking needs no name server
    bool refused = false;                // false after a timeout or any other error
  };

  explicit CrashDetector(Options options) : options_(std::move(options)) {}

  // A committed change of a broker. `registration` is null if the broker was unregistered.
  void on_broker(BrokerId id, const BrokerRegistration* registration, Instant now);
  // The quorum has another leader, or none. Ends this controller's active period.
  void on_leader_change(BrokerId leader);
  void on_activated(Instant now);

  // A heartbeat with the registered epoch. Returns true if it disproves a reported crash (K4).
  bool on_heartbeat(BrokerId id, BrokerEpoch epoch, const Address& from);
  void on_connection_closed(const Address& from, Instant now);
  // Returns true if the request shows that the registered incarnation has crashed: that one is a suspect, and the request has
  // its host, its listeners and its log directories.
  bool on_registration_request(const BrokerRegistration& registered,
                               const protocol::BrokerRegistrationRequest& request, const Address& from,
                               Instant now);

  // The probes to start now. Each must get one result.
  std::vector<Probe> take_due_probes(Instant now);
  // Returns the broker epoch that has crashed, if this result shows it.
  std::optional<BrokerEpoch> on_probe_result(const Probe& probe, const ProbeResult& result, Instant now);
  // None: no probe is due before the next input.
  std::optional<Instant> next_probe_time() const;

 private:
  struct Broker {
    BrokerEpoch epoch{-1};
    std::vector<Address> candidates;    // its advertised addresses; empty while it is fenced
    std::optional<Address> trusted;     // K1
    std::optional<Address> connection;  // where its last heartbeat came from
    std::optional<Instant> suspect_from;
    bool reported = false;
    bool disproved = false;
    int attempts = 0;
    int refusals = 0;
    std::optional<Instant> due;  // its place in a queue
    uint64_t awaited_probe = 0;  // the results of other probes are out of date
  };
  struct Queue {
    std::set<std::pair<Instant, BrokerId>> due;
    size_t in_flight = 0;
  };

  // Null for this node and for an older epoch. A newer epoch replaces the entry.
  Broker* entry(BrokerId id, BrokerEpoch epoch);
  void erase(BrokerId id);
  void forget_connection(BrokerId id, const Broker& broker);
  Queue& queue(Kind kind) { return queues_[static_cast<size_t>(kind)]; }
  static Kind kind_for(const Broker& broker) { return broker.trusted ? Kind::kCheck : Kind::kLearn; }
  void cancel_probes(BrokerId id, Broker& broker);
  void schedule(BrokerId id, Broker& broker, Instant when);
  // Cancels the broker's probes, and schedules the first of those that its state needs.
  void restart_probes(BrokerId id, Broker& broker, Instant now);
  void clear_suspicion(BrokerId id, Broker& broker);

  Options options_;
  std::map<BrokerId, Broker> brokers_;
  std::map<Address, BrokerId> by_connection_;  // open heartbeat connections
  std::array<Queue, 2> queues_;
  BrokerId previous_leader_ = kNoBroker;
  uint64_t probes_started_ = 0;
};

}  // namespace moldau
