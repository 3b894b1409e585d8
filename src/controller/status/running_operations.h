// RunningOperations: which of the controller's operations are under way, as far as the image alone doesn't tell: since when
// a partition is reassigned and how fast reassignments end, which replicas their brokers still have to delete, which
// operation is between two of its passes. In memory, of one term: what was under way before it, it dates from its beginning.
// Pure. Owner: the controller's lane.
#pragma once
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "base/time.h"
#include "controller/state/controller_view.h"
#include "controller/status/operation.h"

namespace moldau {

// Whether the broker has removed the replicas that the record at `at` took from it. Nobody waits for an unregistered broker.
inline bool has_applied(const ClusterImage& image, const BrokerSessions& sessions, BrokerId id, Offset at) {
  return !image.broker(id) || sessions.offset_of(id) >= at;
}

class RunningOperations {
 public:
  static constexpr size_t kMostDeletions =
      256;  // of topics by name; the replicas are counted whatever happens
  static constexpr size_t kMostRemovalsPerBroker = 64;  // beyond, the newest are taken together

  struct Reassignments {
    int64_t completed = 0;  // also cancelled ones, since there was none
    Instant since{};        // there was none before
  };
  struct Removal {  // a broker's replicas are gone when it has the metadata up to here
    Offset at;
    int64_t replicas = 0;
  };
  struct Deletion {
    std::string topic;
    Offset at;
    Instant since{};
    std::vector<BrokerId> brokers;  // that had replicas of it
  };
  struct Pass {
    Instant since{};
    int64_t passes = 0;
    int64_t records = 0;
  };

  // The record at `at` made a partition so.
  void note(const TopicPartition& which, const PartitionRegistration* before,
            const PartitionRegistration& after, Offset at, Instant now);
  void note_deleted(const TopicImage& topic, Offset at, Instant now);
  void rebuild(const ClusterImage& image, Instant now);
  // An operation wrote these; `more`: another pass of it follows.
  void note_pass(const Cause& cause, size_t records, bool more, Instant now);
  // Drops what brokers have applied meanwhile, and those that nobody knows any more.
  void drop_done(const ClusterImage& image, const BrokerSessions& sessions);

  const Reassignments& reassignments() const { return totals_; }
  const absl::btree_map<TopicPartition, Instant>& reassigned_since() const { return since_; }
  const std::map<BrokerId, std::deque<Removal>>& removals() const { return removals_; }
  const std::deque<Deletion>& deletions() const { return deletions_; }
  const std::map<Cause, Pass>& passes() const { return passes_; }

 private:
  void begin_reassignment(const TopicPartition& which, Instant now);
  void end_reassignment(const TopicPartition& which);
  void remove(BrokerId broker, Offset at, int64_t replicas);

  Reassignments totals_;
  absl::btree_map<TopicPartition, Instant> since_;
  std::map<BrokerId, std::deque<Removal>> removals_;
  std::deque<Deletion> deletions_;
  std::map<Cause, Pass> passes_;
};

}  // namespace moldau
