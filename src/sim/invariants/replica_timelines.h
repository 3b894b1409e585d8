// ReplicaTimelines: what each broker's replica of each partition could offer a consumer, and when. Partitions are identified by
// name, so a topic that is created again continues its timeline with another id.
#pragma once
#include <compare>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"

namespace moldau {
class Partitions;
}

namespace moldau::sim {

struct PartitionName {
  std::string topic;
  int32_t index = 0;
  std::strong_ordering operator<=>(const PartitionName&) const = default;
};

struct ReplicaState {
  enum class Role : uint8_t {
    kAbsent,
    kUnreadable,  // its log is being truncated or moved, is damaged, or has failed
    kFollower,
    kLeader,
  };
  Role role = Role::kAbsent;
  Uuid topic_id = {};
  int32_t leader_epoch = -1;  // of a leader
  int64_t log_start = -1;
  int64_t last_stable = -1;
  int64_t high_watermark = -1;
  int64_t log_end = -1;
  int64_t local_start = -1;
  bool is_cut_off = false;
  bool operator==(const ReplicaState&) const = default;
};

class ReplicaTimeline {
 public:
  struct Entry {
    Instant since;
    ReplicaState state;
  };

  void record(Instant now, const ReplicaState& state) {
    if (state != current()) entries_.push_back({now, state});
  }
  const ReplicaState& current() const { return entries_.back().state; }
  // The state just before `from` and all later ones. Never empty.
  std::span<const Entry> since(Instant from) const;

 private:
  std::vector<Entry> entries_{{Instant::min(), {}}};
};

class ReplicaTimelines {
 public:
  // After each event of the broker. `partitions` is null while it has none.
  void look(BrokerId broker, Partitions* partitions, Instant now);

  ReplicaTimeline& of(BrokerId broker, const PartitionName& name) { return brokers_[broker].timelines[name]; }
  // Every partition that a broker has ever had, with the latest id of its topic.
  const std::map<PartitionName, Uuid>& partitions() const { return partitions_; }

 private:
  struct Hosted {
    TopicPartition id;
    ReplicaTimeline* timeline = nullptr;
  };
  struct Broker {
    std::map<PartitionName, ReplicaTimeline> timelines;
    std::vector<Hosted> hosted;  // in the order of the last visit, which saves a lookup for each event
  };

  void list_hosted(Broker& broker, Partitions* partitions, Instant now);

  std::map<BrokerId, Broker> brokers_;
  std::map<PartitionName, Uuid> partitions_;
};

}  // namespace moldau::sim
