// CutOffWatch: finds the replicas whose role may have changed without this broker's hearing of it
// (docs/internals/degraded-brokers.md). Owner: the control lane.
//
// Invariants
//   QuorumAloneStopsNothing  without a controller, a leader goes on while a follower fetches, or if no replica could succeed it
#pragma once
#include <atomic>
#include <functional>
#include <vector>

#include "io/lifetime.h"
#include "ports/images.h"
#include "protocol/messages/broker_heartbeat.h"
#include "replication/driver/awake_wait.h"
#include "replication/driver/silent_leaders.h"
#include "replication/partition/partitions.h"

namespace moldau {

class CutOffWatch {
 public:
  struct Parts {
    io::Lane& lane;
    io::Logger& logger;
    Partitions& partitions;
    const ports::ImagesPort& images;
    SilentLeaders& leaders;
    BrokerId self;
    Duration heartbeat_interval;
    Duration session_timeout;
    std::function<void()> on_replaced;  // in more partitions than the metadata shows
  };
  explicit CutOffWatch(Parts parts) : p_(std::move(parts)), lanes_(p_.partitions.lanes()) {}

  void on_heartbeat(const protocol::BrokerHeartbeatResponse& response);
  void stop() { lifetime_.end(); }
  // A leader is cut off, or all followers are and no leader is followed. Any lane may read it.
  const std::atomic<bool>& is_cut_off() const { return is_cut_off_; }

 private:
  struct Counts {
    bool has_cut_leader = false, has_cut_follower = false, has_linked = false;
  };
  using Rule = std::function<bool(Partition&)>;
  struct WatchedLane {
    Counts counts;
    bool is_busy = false;  // a stalled lane gets no more tasks
    Rule next;
  };
  void renew_leases();
  void note_awake();
  void send_rule(size_t index);
  void review_without_controller();
  void apply(const Rule& rule);
  void conclude();

  Parts p_;
  std::vector<WatchedLane> lanes_;
  Instant distrusts_until_ = Instant::min();  // the controller may respond before its metadata arrives
  HeartbeatLease lease_{p_.heartbeat_interval, p_.session_timeout};
  AwakeWait awake_wait_;
  size_t replaced_ = 0;
  bool has_rule_ = false;  // some lane may have a replica that is cut off
  std::atomic<bool> is_cut_off_{false};
  io::Timer timer_, awake_timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
