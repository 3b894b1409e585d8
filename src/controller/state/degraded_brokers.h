// DegradedBrokers: which brokers send heartbeats but do not do their work (docs/internals/degraded-brokers.md). Pure.
// It begins anew with each term, and a broker's verdict changes only with its own heartbeats.
//
// Invariants
//   TwoWitnesses  a broker counts as unreachable only on the word of two that have no other trouble
//   Held          a verdict outlasts its last evidence by the hold time
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "protocol/messages/broker_heartbeat.h"

namespace moldau {

class DegradedBrokers {
 public:
  struct Verdict {
    std::string cause;
    Instant since;
    Instant confirmed;
    bool is_held = false;  // its last heartbeat has found no evidence
  };

  explicit DegradedBrokers(Duration hold) : hold_(hold) {}

  // True if the broker has become degraded, or has recovered.
  bool add(const protocol::BrokerHeartbeatRequest& heartbeat, Instant now);

  const Verdict* find(BrokerId id) const;  // null: it is not degraded
  // It shows no sign of trouble, so it may take over from a degraded one. It must have been heard lately, and after `since`.
  bool is_sound(BrokerId id, Instant since = Instant::min()) const;
  bool was_stalled(BrokerId id) const;  // lately, however briefly

 private:
  struct Broker {
    int64_t epoch = -1;
    Instant heard = Instant::min();
    Instant steady_since = {};               // its heartbeats have had no gap
    std::optional<Instant> stalled_at = {};  // within twice the deadline
    std::vector<protocol::BrokerHeartbeatRequest::SilentLeader> silent = {};
    std::optional<Verdict> verdict = {};
  };
  std::vector<int32_t> witnesses_against(BrokerId id, Instant now) const;

  Duration hold_;
  Instant latest_heartbeat_;
  std::map<BrokerId, Broker> brokers_;
};

}  // namespace moldau
