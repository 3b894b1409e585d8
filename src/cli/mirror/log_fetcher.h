// LogFetcher: fetches from one cluster for partitions that are read one after another.
//
// A partition's first fetch also asks for the first records of the later partitions with the same leader. So a distant cluster with
// thousands of small partitions does not cost a round trip for each. It keeps at most one response for each leader and isolation level.
#pragma once
#include "cli/mirror/mirror_session.h"
#include "client/aborted_filter.h"
#include "operations/mirror/cluster_facts.h"

namespace moldau::cli {

class LogFetcher {
 public:
  struct Read {
    TopicPartitionName name;
    BrokerId leader;  // to try first
    int64_t from = 0, to = 0;
    bool read_committed = false;
  };
  struct Fetched {
    Buffer batches;  // at least one; as a mirror stores them, all with the same leader epoch
    client::AbortedFilter aborted;
  };

  // `reads` are in the order of their use.
  LogFetcher(Cluster& cluster, std::vector<Read> reads) : cluster_(cluster), reads_(std::move(reads)) {}

  Cluster& cluster() { return cluster_; }
  const Read& read(size_t index) const { return reads_[index]; }
  // It follows a leader that moves, until the timeout is over.
  Result<Fetched> fetch(size_t index, int64_t offset);

 private:
  using FetchedByName = std::map<TopicPartitionName, Fetched>;

  Result<Fetched> fetch_once(size_t index, int64_t offset, bool with_later);
  protocol::FetchRequest request_for(size_t index, int64_t offset, bool with_later) const;

  Cluster& cluster_;
  std::vector<Read> reads_;
  size_t first_unread_ = 0;
  std::map<std::pair<BrokerId, bool>, FetchedByName> ahead_;  // by leader and `read_committed`
};

}  // namespace moldau::cli
