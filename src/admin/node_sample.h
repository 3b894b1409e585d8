// NodeSample: everything that /metrics shows, at about one moment. Collected from the lanes in slices, then a value that
// belongs to nobody: it is turned into text off the lanes.
#pragma once
#include <absl/container/flat_hash_map.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "controller/status/election_counts.h"
#include "coordinator/transaction/transaction_counts.h"
#include "metadata/cluster_image.h"
#include "net/authentication_counts.h"
#include "net/request_metrics.h"
#include "ports/traffic.h"
#include "raft/raft_metrics.h"
#include "security/quota/quota_metrics.h"

namespace moldau::admin {

struct PartitionSample {  // of a replica on this node
  TopicPartition id;
  Offset log_start, log_end, high_watermark;
  int64_t size = 0;  // bytes of the log
  metrics::ProduceTraffic produced;
  int64_t waiting_acks = 0;
  // Where it leads with quorum.required.acks: the log ends of the followers that have fetched.
  std::vector<std::pair<BrokerId, Offset>> followers = {};
  int64_t unstable = 0;  // offsets from the last stable offset to the high watermark
  bool has_late_transaction = false;
  int64_t held_removals = 0;  // expired tombstones and markers that the last compaction kept
};

struct LaneSample {
  std::map<std::string, int64_t> connections;                            // by listener
  std::map<std::string, metrics::AuthenticationCounts> authentications;  // by SASL listener
  uint64_t request_memory = 0, request_memory_limit = 0;
  uint64_t denials = 0;  // by the authorizer
  std::map<int16_t, metrics::ApiCounters> apis;
  metrics::ProduceTraffic produced;  // of all its partitions, those that are gone too
  metrics::FetchTraffic fetched;
  absl::flat_hash_map<Uuid, metrics::FetchTraffic> fetched_by_topic;
  std::vector<PartitionSample> partitions;
  metrics::TransactionCounts transactions;
};

struct VacancySample {  // what only the active controller has
  int64_t partitions = 0, vacancies = 0, catching_up = 0, filled = 0;
};

struct ProcessSample {  // what the system tells of it; nothing where it doesn't
  std::optional<double> cpu_seconds;
  std::optional<int64_t> resident_bytes, virtual_bytes, open_fds, max_fds, threads, disk_read_bytes,
      disk_write_bytes;
};

struct StallSample {  // of a data lane
  bool stalled = false;
  int64_t stalls = 0;
};

struct NodeSample {
  BrokerId node_id;
  std::string cluster_id, version;
  double start_time_s = 0;  // since 1970
  bool running = false;     // serves clients
  BrokerId quorum_leader = kNoBroker;
  int32_t min_insync_replicas = 1;  // where neither topic nor cluster have set it
  size_t offline_directories = 0;   // of log.dirs
  size_t offline_replicas = 0;      // of this node, which it can't serve
  std::shared_ptr<const ClusterImage> image;
  std::optional<metrics::RaftSample> raft;
  VacancySample vacancies;
  metrics::ElectionCounts log_end_elections;
  std::vector<LaneSample> lanes;
  std::vector<StallSample> stalls;
  bool without_lanes = false;  // one is stalled; sums over the others would look like counter resets
  metrics::ThrottleSample throttles;
  std::map<std::string, WallMs> certificate_expiries;  // by TLS listener
  ProcessSample process;
  std::optional<double> idle;  // share of one core a lane that was not used since the sample before
};

}  // namespace moldau::admin
