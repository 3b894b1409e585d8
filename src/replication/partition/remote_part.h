// RemotePart: reads one partition of a consumer's fetch from the remote tier. It does not wait for the store: records that are not
// in the cache yet are left out, and their arrival wakes the partition's fetches. Owner: the partition's lane.
#pragma once
#include "replication/partition/partition_lane.h"

namespace moldau {

class RemotePart : public std::enable_shared_from_this<RemotePart> {
 public:
  using Limits = PartitionReader::ReadLimits;
  using Done = std::move_only_function<void(ports::FetchOutcome)>;

  // False: the tier need not be asked, and `outcome` is complete.
  static bool is_needed(PartitionLane& lane, Partition& partition, const ports::FetchRequest& request,
                        const ports::FetchPart& part, const Limits& limits, ports::FetchOutcome& outcome);
  // `done` runs in a later task, and keeps the request alive.
  static void start(PartitionLane& lane, const std::shared_ptr<Partition>& partition,
                    const ports::FetchRequest& request, const ports::FetchPart& part, const Limits& limits,
                    Offset readable_end, Done done);

  RemotePart(PartitionLane& lane, const ports::FetchRequest& request, const ports::FetchPart& part,
             const Limits& limits, Done done)
      : lane_(lane), request_(request), part_(part), limits_(limits), done_(std::move(done)) {}

 private:
  void on_records(ports::RemoteRecords records);
  void complete(const std::shared_ptr<ColdRead>& answered);
  void add_records(Partition& partition, const std::shared_ptr<ColdRead>& answered,
                   PartitionReader::Read& read);

  PartitionLane& lane_;
  const ports::FetchRequest& request_;
  ports::FetchPart part_;
  Limits limits_;
  Done done_;
  std::weak_ptr<Partition> partition_;
  LeaderEpoch epoch_;   // when the tier was asked
  Offset local_start_;  // the same
  ports::RemoteRecords records_;
};

}  // namespace moldau
