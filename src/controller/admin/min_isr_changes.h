// MinIsrChanges: what one request's changes of min.insync.replicas and quorum.required.acks mean for eligible leader replicas
// (KIP-966). The min ISR is the larger of the two keys.
//
// An ELR is valid while the ISR is below the min ISR, because nothing is committed then. It may hold the only complete log if the
// leader loses power. Kafka clears it at every change of min.insync.replicas, and so does Moldau unless M2 keeps one.
//
// Invariants
//   M1  a partition whose ISR reaches the new min ISR loses its ELR, in the batch that changes the configuration
//   M2  any other partition of a topic with k, before or after the change, keeps its ELR
//   M3  turning k off makes a single replica the only electable one only if the request names k and sets min.insync.replicas=1
//   M4  at Kafka's levels of metadata.version, a ClearElrRecord changes nothing: PartitionChangeRecords before it do. Kafka and
//       Moldau would replay it to different partition epochs, and the leader could then never change the ISR
//
// Owner: the planner of one request.
#pragma once
#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "controller/state/controller_view.h"
#include "metadata/record_buffer.h"

namespace moldau {

class MinIsrChanges {
 public:
  struct Change {
    std::string_view topic;           // empty: the cluster's default
    size_t clears = 0;                // changed keys that can make an ELR invalid
    bool changes_min_insync = false;  // min.insync.replicas is one of them
    bool accepts_one_copy = false;    // M3
  };

  explicit MinIsrChanges(const ControllerView& view) : view_(view) {}

  // One resource and its ConfigRecords. Error: INVALID_CONFIG (M3); the change is then not added.
  Status add(const Change& change, const RecordBuffer& configs);
  // The number of ClearElrRecords that add_records() writes if no ELR has to be kept.
  size_t clears() const { return clears_; }
  // Error: POLICY_VIOLATION if `records` would exceed the limit of a plan.
  Status add_records(RecordBuffer& records) const;

 private:
  struct Elrs {
    std::vector<TopicPartition> invalid;  // M1
    bool must_keep_some = false;          // M2: a ClearElrRecord would clear too much
  };

  Status check_copies(std::string_view name, const ClusterImage& after) const;
  Elrs review(const Change& change) const;
  void note_subject_to_clear_elr(const Change& change, std::set<TopicPartition>& cleared) const;

  const ControllerView& view_;
  std::shared_ptr<const ClusterImage>
      after_;  // with the changes; null without them or without quorum.acks.version
  std::vector<Change> changes_;
  size_t clears_ = 0;
};

}  // namespace moldau
