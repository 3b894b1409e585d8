// DegradedBrokers: which brokers send heartbeats but do not do their work (docs/internals/degraded-brokers.md). Pure.
// It begins anew with each term, and a broker's verdict changes only with its own heartbeats.
//
// Invariants
//   TwoWitnesses  a broker counts as unreachable only on the word of two that have no other trouble, or of one that is reached
//                 itself while nobody reaches the broker
//   OneEnd        of a broken link, one end is degraded
//   OneAtATime    witnesses degrade no broker within twice the deadline of another verdict
//   Held          a verdict outlasts its last evidence by the hold time, which doubles with each relapse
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
  bool was_stalled(BrokerId id) const;              // lately, however briefly
  bool is_reached(BrokerId id, Instant now) const;  // by some follower
  bool leads_well(BrokerId id) const;               // even if it cannot follow
  bool misses(BrokerId follower, BrokerId leader) const;

 private:
  struct Broker {
    int64_t epoch = -1;
    Instant heard = Instant::min();
    Instant steady_since = {};               // its heartbeats have had no gap
    std::optional<Instant> stalled_at = {};  // within twice the deadline
    std::vector<protocol::BrokerHeartbeatRequest::SilentLeader> silent = {};
    std::vector<int32_t> reached = {};
    std::optional<Verdict> verdict = {};
    Instant recovered = Instant::min();
    int relapses = 0;

    bool misses(BrokerId leader) const;
  };
  std::vector<int32_t> witnesses_against(BrokerId id, Instant now) const;
  std::string broken_link(BrokerId id,
                          Instant now) const;  // empty: there is none that it should give way for

  Duration hold_;
  Instant latest_heartbeat_;
  Instant latest_verdict_ = Instant::min();
  std::map<BrokerId, Broker> brokers_;
};

}  // namespace moldau
