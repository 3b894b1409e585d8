// LaneFetch: the part of one fetch that concerns one lane. Reads its partitions one after another within the
// request's bytes; where an index page or the records themselves aren't in memory, the pool brings them and
// the lane goes on with others meanwhile. Owner: the lane. Keeps itself alive until `done`.
#pragma once
#include <memory>

#include "replication/partition/partition_lane.h"

namespace moldau {

class LaneFetch : public std::enable_shared_from_this<LaneFetch> {
 public:
  // When responses may keep no more files open, this many bytes of records are copied. The rest is left for the next fetch.
  static constexpr int64_t kMaxCopied = 4 << 20;
  // Small ranges are copied into the response, so that one call sends it. This many bytes at most, and at most a quarter of
  // the lane's tail cache, which bounds the sum over all lanes. Further ranges are sent from their files.
  static constexpr int64_t kMaxInlined = 256 << 10;
  // A range that misses the tail cache is read from the page cache if it has at most this length.
  static constexpr int64_t kMaxReadInline = 16 << 10;

  // `first`: it hasn't waited yet.
  static void start(PartitionLane& lane, std::shared_ptr<const ports::FetchRequest> request,
                    PartitionLane::Indexes parts, bool first, ports::FetchDone done);

  LaneFetch(PartitionLane& lane, std::shared_ptr<const ports::FetchRequest> request,
            PartitionLane::Indexes parts, bool first, ports::FetchDone done);

 private:
  void run();
  bool read_next(const std::shared_ptr<Partition>& partition,
                 const std::shared_ptr<ColdRead>& answered);  // false: continues later
  bool add(ports::FetchOutcome&& outcome, bool copies);       // false: continues later
  bool copy_last();                                           // false: continues later
  io::BlockingPool& pool_of(size_t outcome) const;
  void warm(size_t from);

  PartitionLane& lane_;
  std::shared_ptr<const ports::FetchRequest> request_;
  PartitionLane::Indexes parts_;
  bool first_;
  ports::FetchDone done_;
  std::vector<ports::FetchOutcome> outcomes_;
  int64_t left_;  // bytes that may still be returned
  int64_t left_to_copy_ = kMaxCopied;
  int64_t left_to_inline_;
  bool found_ = false;  // some partition had records: the one-batch exception is used up
};

}  // namespace moldau
