// ShareSession: a member's share session with one broker, for a fixed set of partitions (KIP-932).
// After an error of a whole request, the next fetch opens a new session.
#pragma once
#include <map>
#include <set>

#include "client/cluster.h"
#include "protocol/messages/share_acknowledge.h"
#include "protocol/messages/share_fetch.h"

namespace moldau::client {

using SharePartitions = std::map<Uuid, std::set<int32_t>>;  // by topic id

class ShareSession {
 public:
  // `group` and `member` outlive the session.
  ShareSession(Cluster& cluster, BrokerId broker, std::string_view group, std::string_view member,
               SharePartitions partitions)
      : cluster_(cluster),
        broker_(broker),
        group_(group),
        member_(member),
        partitions_(std::move(partitions)) {}

  const SharePartitions& partitions() const { return partitions_; }
  Result<Reply<protocol::ShareFetchResponse>> fetch(int32_t max_records, int32_t max_wait_ms);
  // Fills in the request's ids and epoch. Fails with the first error of a partition.
  Status acknowledge(protocol::ShareAcknowledgeRequest request);
  void close();

 private:
  template <class Request>
  Result<Reply<typename Request::Response>> send(Request& request, Duration limit);

  Cluster& cluster_;
  BrokerId broker_;
  std::string_view group_, member_;
  SharePartitions partitions_;
  int32_t epoch_ = 0;  // of the next request
};

}  // namespace moldau::client
