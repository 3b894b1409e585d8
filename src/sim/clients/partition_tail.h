// PartitionTail: a consumer that visits each record of one partition once, from some offset on.
// Owner: one lane of a client node.
#pragma once
#include "sim/clients/topic_requests.h"

namespace moldau::sim {

class PartitionTail {
 public:
  using Visitor = std::function<void(const RecordView&)>;

  // Starts at once.
  PartitionTail(const ClientWorld& machine, Destination partition, bool committed_only, Visitor visit,
                int64_t from = 0);

  const Destination& partition() const { return partition_; }
  int64_t position() const { return position_; }

 private:
  void poll();

  const Destination partition_;
  const bool committed_only_;
  const Visitor visit_;
  RoutingClient client_;
  RecordReader records_;
  int64_t position_;
};

}  // namespace moldau::sim
