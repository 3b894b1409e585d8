// ReplicationQuota: how many bytes a second this broker replicates of the partitions that are throttled, as their leader or as
// their follower: an object each (KIP-73). Replicas in sync aren't held back, but what they fetch counts.
//
// Owner: none; any lane may call. Without a limit and a throttled topic a call costs the read of one flag.
#pragma once
#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <string_view>

#include "base/ids.h"
#include "base/time.h"

namespace moldau {

// Which partitions of a topic are throttled on one broker.
struct ThrottledPartitions {
  bool all = false;
  std::set<PartitionId> some = {};
  bool none() const { return !all && some.empty(); }
};

// The value of leader.replication.throttled.replicas or follower.replication.throttled.replicas: "*", or partition:broker pairs.
// Pairs of another form are left out; the configuration's own check refuses them.
ThrottledPartitions throttled_on(BrokerId self, std::string_view value);

class ReplicationQuota {
 public:
  static constexpr int64_t kNoLimit = INT64_MAX;
  // replication.quota.window.num, the running one included, and replication.quota.window.size.seconds
  ReplicationQuota(int windows, Duration window) : most_(windows), window_(window) {}

  void set_limit(int64_t bytes_per_second);
  void set_throttled(const Uuid& topic, ThrottledPartitions which);

  bool is_throttled(const TopicPartition& id) const;
  void record(int64_t bytes, Instant now);  // of throttled partitions
  // More than the limit was recorded, on average from the oldest window's beginning until now, or over one window if that
  // is longer (Kafka's SimpleRate).
  bool is_exceeded(Instant now);

 private:
  struct Window {
    Instant begin;
    int64_t bytes = 0;
  };
  void look_whether_active();
  void forget_before(Instant now);

  const int most_;
  const Duration window_;
  std::atomic<bool> active_ = false;
  mutable std::mutex mutex_;  // a leaf: nothing is called while it is held
  int64_t limit_ = kNoLimit;
  std::map<Uuid, ThrottledPartitions> throttled_;
  std::deque<Window> windows_;
};

}  // namespace moldau
