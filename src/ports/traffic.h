// What went in and out of topics, as one lane counted it. Counters only grow.
#pragma once
#include <absl/container/flat_hash_map.h>

#include <cstdint>

#include "base/ids.h"
#include "base/uuid.h"

namespace moldau::metrics {

struct ProduceTraffic {  // of a partition, or of all on a lane; counted by the partition's lane
  uint64_t records = 0, bytes = 0;
  uint64_t requests = 0, failed = 0;                    // parts of produce requests, each of one partition
  uint64_t invalid_records = 0, unchecked_records = 0;  // by schema validation
  void merge(const ProduceTraffic& other) {
    invalid_records += other.invalid_records;
    unchecked_records += other.unchecked_records;
    records += other.records;
    bytes += other.bytes;
    requests += other.requests;
    failed += other.failed;
  }
};

struct FetchTraffic {  // counted by the lane that answers
  uint64_t bytes = 0;
  uint64_t requests = 0, failed = 0;  // parts of fetch requests
  void merge(const FetchTraffic& other) {
    bytes += other.bytes;
    requests += other.requests;
    failed += other.failed;
  }
};

class FetchCounters {  // of one lane
 public:
  using PartitionBytes = absl::flat_hash_map<TopicPartition, uint64_t>;

  void answered(const TopicPartition& id, uint64_t bytes, bool failed) {
    count(total_, bytes, failed);
    count(by_topic_[id.topic_id], bytes, failed);
    if (bytes > 0) bytes_[id] += bytes;
  }
  // Nothing new of so many partitions of the topic.
  void answered_nothing(const Uuid& topic, uint64_t partitions) {
    total_.requests += partitions;
    by_topic_[topic].requests += partitions;
  }
  const FetchTraffic& total() const { return total_; }
  const absl::flat_hash_map<Uuid, FetchTraffic>& by_topic() const { return by_topic_; }
  const PartitionBytes& bytes_by_partition() const { return bytes_; }
  // Topics that are gone are forgotten; the total keeps what they had.
  template <class Exists>
  void keep_only(Exists&& exists) {
    absl::erase_if(by_topic_, [&](const auto& entry) { return !exists(entry.first); });
    absl::erase_if(bytes_, [&](const auto& entry) { return !exists(entry.first.topic_id); });
    kept_ = bytes_.size();
  }
  // True once enough partitions were added to make keep_only() worth its time.
  bool has_grown() const { return bytes_.size() > 2 * kept_ + 1000; }

 private:
  static void count(FetchTraffic& traffic, uint64_t bytes, bool failed) {
    traffic.bytes += bytes;
    ++traffic.requests;
    traffic.failed += failed;
  }
  FetchTraffic total_;
  absl::flat_hash_map<Uuid, FetchTraffic> by_topic_;
  PartitionBytes bytes_;
  size_t kept_ = 0;
};

}  // namespace moldau::metrics
