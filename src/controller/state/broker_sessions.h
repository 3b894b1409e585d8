// BrokerSessions: what the active controller remembers of its brokers that isn't in the log: when each was
// last heard, how far it has the metadata, from which offset on it may shut down. Pure. Begins anew with each
// term. Owner: the controller's lane.
#pragma once
#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "metadata/cluster_image.h"
#include "protocol/messages/broker_heartbeat.h"

namespace moldau {

class BrokerSessions {
 public:
  explicit BrokerSessions(Duration timeout) : timeout_(std::max(timeout, kMinTimeout)) {}

  // The broker was heard: its session begins anew.
  void touch(BrokerId id, BrokerEpoch epoch, Instant now);
  // A new controller gives a session to a broker that it hasn't heard yet.
  void inherit(BrokerId id, BrokerEpoch epoch, Instant now);
  // Half of an inherited session has passed without a heartbeat. A live broker finds a new controller sooner.
  bool is_silent_since_failover(BrokerId id, Instant now) const;
  // Lets an inherited session begin when a witness last heard the broker, but leaves it half its time in this term.
  // True if that has shortened it.
  bool backdate(BrokerId id, Instant silent_since);
  void forget(BrokerId id);
  // Ends the session as if it had expired.
  void end(BrokerId id);
  bool is_valid(BrokerId id, BrokerEpoch epoch, Instant now) const;

  // The longest silent session that has run out; it is forgotten by this.
  struct Expired {
    BrokerId id;
    BrokerEpoch epoch;
  };
  std::optional<Expired> take_expired(Instant now);
  std::optional<Instant> next_expiry() const;
  // Active brokers besides `self` have fallen silent in this term, for half a session. They are two or more and the majority,
  // or one is known to be alive. The loss of a rack is neither.
  bool suggest_own_fault(const ClusterImage& image, BrokerId self, Instant now,
                         const std::function<bool(BrokerId)>& is_alive) const;

  // How far the broker has the metadata, by its heartbeats.
  void heard_offset(BrokerId id, Offset offset) { brokers_[id].offset = offset; }
  Offset offset_of(BrokerId id) const;  // -1: it was never heard
  // Of all active brokers that neither shut down nor are `ignored`; the largest offset of all if there is none.
  Offset lowest_active_offset(const ClusterImage& image,
                              const std::function<bool(BrokerId)>& ignored = {}) const;

  // Controlled shutdown is complete when every active broker has the metadata up to here. The first call
  // counts.
  void begin_shutdown(BrokerId id, Offset until);
  void end_shutdown(BrokerId id) { brokers_[id].shutdown_offset.reset(); }
  std::optional<Offset> shutdown_offset(BrokerId id) const;

  // An operation that takes several passes takes it out of its ISRs: no leader takes it back meanwhile. Else a broker that
  // is cut off from the controller alone, and follows on, could keep that from ever coming to its end.
  void begin_leaving(BrokerId id) { brokers_[id].leaving = true; }
  void end_leaving(BrokerId id);
  bool is_leaving(BrokerId id) const;
  bool is_shutting_down(BrokerId id) const { return shutdown_offset(id).has_value(); }

  // The disks of the broker's last heartbeat; empty if they are unknown.
  using Disk = protocol::BrokerHeartbeatRequest::DiskUsage;
  static bool is_full(const Disk& disk) { return disk.usable_bytes < disk.reserve_bytes; }
  void set_disks(BrokerId id, std::vector<Disk> disks) { brokers_[id].disks = std::move(disks); }
  std::span<const Disk> disks_of(BrokerId id) const {
    const Broker* broker = find(id);
    return broker ? std::span(broker->disks) : std::span<const Disk>();
  }

 private:
  // broker.session.timeout.ms may be zero or negative.
  static constexpr Duration kMinTimeout = std::chrono::milliseconds(100);

  struct Broker {
    BrokerEpoch epoch{-1};
    std::optional<Instant> heard;
    Offset offset{-1};
    std::optional<Offset> shutdown_offset;
    bool leaving = false;
    std::optional<Instant> inherited;  // when, unless it was heard since
    std::vector<Disk> disks;
  };
  const Broker* find(BrokerId id) const;

  Duration timeout_;
  std::map<BrokerId, Broker> brokers_;
  std::set<std::pair<Instant, BrokerId>> by_contact_;
};

}  // namespace moldau
