// ClusterFacts: what a client sees of some topics, apart from their records. `promote` and `verify` compare those of both clusters, and
// so do not rely on what the mirror believes.
#pragma once
#include "client/groups.h"
#include "operations/mirror/mirror_status.h"

namespace moldau::client {

struct OffsetRange {
  int64_t start = 0, stable = 0, end = 0;
  bool operator==(const OffsetRange&) const = default;
};

struct ClusterFacts {
  std::map<std::string, Uuid> topic_ids;  // of all topics
  std::map<TopicPartitionName, OffsetRange> ranges;
  std::map<std::string, config::Properties> configs;  // the copied ones, if they may be read
  std::set<std::string> cleanup_paused;               // topics
  std::map<std::string, std::map<TopicPartitionName, int64_t>> groups;
  std::map<TopicPartitionName, BrokerId> leaders;
  std::map<std::string, BrokerId> occupied_groups;  // those that may have members, with their coordinators
  std::map<std::string, BrokerId> share_groups;
};

// It asks for the offsets of `expected_groups` even if no broker lists them. Event Hubs lists only groups that have members.
Result<ClusterFacts> read_cluster_facts(Cluster& cluster, const MirrorStatus& status,
                                        std::set<std::string> expected_groups = {});
// Expects the groups that have offsets in the copy.
Result<ClusterFacts> read_source_facts(Cluster& source, Cluster& local, const MirrorStatus& status);
// Takes out, and returns, the topics that the operator has kept with a stop although they have failed, are gone from the source, or are
// excluded by now. They are no longer expected to equal the source's.
Result<std::vector<std::string>> set_kept_aside(Cluster& source, MirrorStatus& status);

struct MirrorDifference {
  std::string subject, text;
  bool may_pass = false;  // the mirror may just be behind
};

// Topics, partitions, configurations and groups. `whole`: topics that the mirror lacks count too.
// A group that runs here may be ahead of the source.
std::vector<MirrorDifference> compare_facts(const MirrorStatus& status, bool whole,
                                            const ClusterFacts& source, const ClusterFacts& local);

// Below min.insync.replicas, records with acks=1 are acknowledged but stay above the high watermark.
Status check_no_hidden_records(Cluster& source, const ClusterFacts& facts);

}  // namespace moldau::client
