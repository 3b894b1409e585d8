// Reads topics as a member of a share group (KIP-932).
//
//   1. A record is accepted only after it was flushed to the output. Other acquired records are released.
//   2. A release uses up a delivery attempt. So the member fetches from one leader at a time, and requests no more records than
//      it will write.
#pragma once
#include "client/consumer/group_consumer.h"

namespace moldau::client {

struct ShareConsumerOptions {
  std::string group;
  std::vector<std::string> topics;
  int64_t max_records = -1;     // after which the sink ends the reading; negative: no limit
  bool stop_when_idle = false;  // the assigned partitions had no available record for two seconds
};

// Closes its share sessions and leaves the group before it returns.
Status consume_in_share_group(Cluster& cluster, const ShareConsumerOptions& options, const RecordSink& sink);

}  // namespace moldau::client
