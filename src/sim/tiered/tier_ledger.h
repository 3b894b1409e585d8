// TierLedger: compares the bucket and __remote_log_metadata with the replicas and the committed records.
//
//   tier gap         finished, complete segments of its own epoch history have all records that a replica lacks locally
//   early expiry     only DeleteRecords and retention raise the log start offset
//   rebuilt state    a replica has the leader epochs and the producers of the records that it lacks locally
//   orphan object    see is_needed()
#pragma once
#include <set>

#include "io/lifetime.h"
#include "sim/clients/client_world.h"
#include "sim/cluster/cluster_world.h"
#include "sim/s3/s3_bucket.h"
#include "tiered/segment_records.h"

namespace moldau::sim {

class TierLedger {
 public:
  // It observes the invariants and the bucket while it exists.
  TierLedger(ClusterWorld& cluster, S3Bucket& bucket, const ClientWorld& clients);
  ~TierLedger();
  TierLedger(const TierLedger&) = delete;
  TierLedger& operator=(const TierLedger&) = delete;

  std::vector<TopicPartition> partitions() const;  // the tiered ones that exist
  // The highest log start offset that any replica has had. Records from there on must be readable.
  int64_t highest_start(const TopicPartition& id) const { return partitions_.at(id).highest_start; }
  // Whether the object belongs to an existing topic, and to no segment that is abandoned, deleted or below the log start.
  bool is_needed(const std::string& key) const;

 private:
  struct Segment {
    tiered::RemoteSegment metadata;
    std::vector<ShadowBatch> batches;  // of its object, while it is finished and complete
  };
  struct SeenReplica {
    const Partition* partition = nullptr;
    int64_t local_start = 0, log_end = 0;
  };
  struct Tiered {
    int64_t highest_start = 0;
    int64_t checked_start = 0;  // the same without the victim
    std::map<Uuid, Segment> segments;
    std::map<BrokerId, SeenReplica> replicas;
  };

  void on_replica_change(BrokerId broker, const Partition& partition);
  void follow_catalog(const PartitionLedger& ledger);
  void apply(const tiered::SegmentRecord& record);
  void read_objects(const tiered::NamedPartition& partition, const Uuid& segment_id);
  void check_coverage(const TopicPartition& id, BrokerId broker);
  void check_expiry(const std::string& topic, const TopicPartition& id, int64_t start);
  void check_state(const TopicPartition& id, BrokerId broker, const Log& log);

  const ClusterWorld& cluster_;
  ClusterInvariants& invariants_;
  S3Bucket& bucket_;
  const ClientWorld& clients_;
  std::map<TopicPartition, Tiered> partitions_;
  std::map<std::string, size_t> catalog_batches_;  // that were applied, by partition
  io::Lifetime lifetime_;
};

}  // namespace moldau::sim
