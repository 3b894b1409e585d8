// Checks a metadata log before the node opens it, so that a start that must be refused changes no file.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/runtime.h"
#include "metadata/features.h"
#include "ports/peer.h"
#include "raft/voter_set.h"

namespace moldau {

class ClusterImage;

struct StoredMetadata {
  bool has_records = false;  // the log or a snapshot has any, or can't be read
  // Both as of the end of the log. They are empty if the files are damaged, which opening the log reports.
  FeatureLevels features;
  std::optional<std::string> cluster_id;
  VoterSet voters;  // of a dynamic quorum
  // The topics with remote.storage.enable=true. nullopt: there are no records, or they are damaged.
  std::optional<std::set<Uuid>> tiered_topics;
  // The dynamic configurations, by node id.
  using NodeConfigs = std::map<std::string, std::map<std::string, std::string, std::less<>>>;
  NodeConfigs node_configs;
  // The partitions that were assigned to one broker at any point, with the position of the last record that says so.
  using Replicas = std::map<TopicPartition, OffsetAndEpoch>;
  Replicas replicas;
  std::shared_ptr<const ClusterImage>
      image;  // without topics and configurations; null if the files are damaged
};

// Blocking and read-only. Replays the newest snapshot and the log without the records of topics and configurations.
// The error names a record that this release can't replay.
Result<StoredMetadata> read_stored_metadata(io::FileSystem& files, const std::string& metadata_log_dir,
                                            BrokerId replicas_of = kNoBroker);

// Asks controllers whether the cluster's feature levels are supported today: a node that was down while they were
// lowered has the old levels in its own log. Owner: `lane`.
class FeatureProbe {
 public:
  // `done` runs once, and may destroy the probe: true if a controller reports supported levels.
  FeatureProbe(io::Lane& lane, ports::PeersPort& peers, const std::vector<io::Endpoint>& controllers,
               Duration timeout, std::function<void(bool)> done);

 private:
  std::vector<std::unique_ptr<ports::Peer>> peers_;
  size_t outstanding_;
  std::function<void(bool)> done_;
  io::Timer report_;
};

}  // namespace moldau
