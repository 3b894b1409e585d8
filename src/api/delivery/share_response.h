// The responses to ShareFetch and ShareAcknowledge.
#pragma once
#include <map>

#include "api/services.h"
#include "ports/shares.h"

namespace moldau::api {

struct SharePartitionResult {
  Status acknowledged = {};
  ports::ShareFetched fetched = {};
};
using SharePartitionResults = std::map<TopicPartition, SharePartitionResult>;

// Also counts the records' bytes for the metrics and the client's quota.
void reply_to_share_fetch(Services& services, Call& call, SharePartitionResults results,
                          int32_t lock_duration_ms);
void reply_to_share_acknowledge(const Services& services, Call& call, const SharePartitionResults& results,
                                int32_t lock_duration_ms);

}  // namespace moldau::api
