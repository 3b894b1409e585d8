// The part of /metrics that has a line for each topic or partition. Of partitions this node tells what it hosts, and of
// their state what it leads (the active controller: also what nobody leads), so that sums over nodes are right.
#pragma once
#include "ports/metrics.h"
#include "ports/traffic.h"

namespace moldau::metrics {

struct PartitionSample {  // of a replica on this node
  TopicPartition id;
  Offset log_start, log_end, high_watermark;
  int64_t size = 0;  // bytes of the log
  ProduceTraffic produced;
  int64_t waiting_acks = 0;
  // Where it leads with quorum.required.acks: the log ends of the followers that have fetched.
  std::vector<std::pair<BrokerId, Offset>> followers = {};
  int64_t unstable = 0;  // offsets from the last stable offset to the high watermark
  bool has_late_transaction = false;
  int64_t held_removals = 0;  // expired tombstones and markers that the last compaction kept
};

struct LaneSample {
  ProduceTraffic produced;  // of all its partitions, those that are gone too
  FetchTraffic fetched;
  absl::flat_hash_map<Uuid, FetchTraffic> fetched_by_topic;
  std::vector<PartitionSample> partitions;
  uint64_t forced_truncations = 0;
  uint64_t isr_shrinks = 0, isr_expansions = 0;
  int64_t max_follower_lag = 0;
};

struct BrokerSample {
  int32_t min_insync_replicas = 1;  // where neither topic nor cluster have set it
  size_t offline_directories = 0;   // of log.dirs
  size_t offline_replicas = 0;      // of this node, which it can't serve
  std::vector<LaneSample> lanes;
  size_t replicas_in_conflict = 0;
};

void write_topics(PrometheusText& out, const Scrape& scrape, const BrokerSample& sample);  // needs an image

}  // namespace moldau::metrics
