// DegradedBrokers: which brokers send heartbeats but do not do their work (docs/internals/degraded-brokers.md). Pure.
// It begins anew with each term, and a broker's verdict changes only with its own heartbeats.
//
// Invariants
//   TwoWitnesses  a broker counts as unreachable only on the word of two that have no other trouble, or of one that is reached
//                 itself while nobody reaches the broker
//   OneEnd        of a broken link, one end is degraded
//   OneAtATime    witnesses degrade no broker within twice the deadline of another verdict
//   OneSlow       at most one broker is degraded for slowness, and only while most others are far better
//   Held          a verdict outlasts its last evidence by the hold time, which doubles with each relapse
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "controller/state/stall_reports.h"
#include "protocol/messages/broker_heartbeat.h"

namespace moldau {

class DegradedBrokers {
 public:
  struct Verdict {
    std::string cause;
    Instant since;
    Instant confirmed;
    bool is_slow = false;      // it works, but keeps stalling
    bool is_held = false;      // its last heartbeat has found no evidence
    bool works_again = false;  // it is held; after a relapse, for the shortest hold time
  };

  explicit DegradedBrokers(Duration hold) : hold_(hold) {}

  // True if the broker has become degraded, or has recovered.
  // `leads_alone`: it leads partitions, and none has another replica. It matters only while is_missed().
  bool add(const protocol::BrokerHeartbeatRequest& heartbeat, Instant now, bool leads_alone = false);

  const Verdict* find(BrokerId id) const;  // null: it is not degraded
  bool is_slow(BrokerId id) const;
  BrokerId slow_broker() const;      // of those that were heard lately; or kNoBroker
  bool is_sound(BrokerId id) const;  // it was heard lately, and shows no sign of trouble
  // It is sound, and was heard after the other's verdict. Beside a disk that has hung for long, brief or past trouble does not count.
  bool can_replace(BrokerId id, BrokerId other) const;
  bool was_stalled(BrokerId id) const;              // lately, however briefly
  bool is_reached(BrokerId id, Instant now) const;  // by some follower
  bool leads_well(BrokerId id) const;               // even if it cannot follow
  bool is_missed(BrokerId id) const;                // by some other broker
  bool misses(BrokerId follower, BrokerId leader) const;

 private:
  struct Broker {
    int64_t epoch = -1;
    Instant heard = Instant::min();
    Instant steady_since = {};               // its heartbeats have had no gap
    std::optional<Instant> stalled_at = {};  // within twice the deadline
    int64_t stalled_ms = 0;                  // at its last heartbeat
    std::vector<protocol::BrokerHeartbeatRequest::SilentLeader> silent = {};
    std::vector<int32_t> reached = {};
    std::optional<Verdict> verdict = {};
    Instant recovered = Instant::min();
    bool leads_alone = false;  // before a verdict took its other leaderships
    int relapses = 0;
    bool has_relapsed = false;  // before this verdict, or while it was held

    bool misses(BrokerId leader) const;
  };
  bool is_linked(BrokerId id) const;  // it was heard lately, and misses only degraded leaders
  // Empty: it is not slow, or has to go on all the same.
  std::string slowness(BrokerId id, Instant now) const;
  void review_without_evidence(Broker& broker, BrokerId id, Instant now);
  std::vector<int32_t> witnesses_against(BrokerId id, Instant now) const;
  std::string broken_link(BrokerId id,
                          Instant now) const;  // empty: there is none that it should give way for

  Duration hold_;
  Instant latest_heartbeat_;
  Instant latest_verdict_ = Instant::min();
  Instant none_slow_until_ = Instant::min();
  StallReports stalls_;
  std::map<BrokerId, Broker> brokers_;
};

}  // namespace moldau
