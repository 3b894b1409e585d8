// Makes metadata that may be outdated safe for the partition logs that the brokers have now. Pure.
//
// Invariants of the result
//   NoReusedNumber  leader epochs, partition epochs and producer ids are above those that the lost metadata can have used
//   NoTrustedIsr    no partition has a leader, and the logs decide who gets elected
//   NoHiddenLog     a listed log is a replica, unless an assigned one supersedes it, its topic is known to be deleted, or a note names it
#pragma once
#include <map>
#include <span>
#include <string>
#include <vector>

#include "metadata/backup/node_backup.h"

namespace moldau {

struct RecoveredImage {
  ClusterImage image;
  std::vector<std::string> notes;  // for the operator: where the logs and the metadata disagree
};

// By Raft's rule: the epoch of the last record, then its offset.
bool is_older(const ClusterImage& image, const ClusterImage& other);

using PartitionCounts = std::map<std::string_view, int64_t>;  // by topic

// `nodes`: at most one backup for each stopped node. `configured`: of the coordinators' topics, where known.
Result<RecoveredImage> recover_image(const ClusterImage& source, std::span<const NodeBackup> nodes,
                                     WallMs now, const PartitionCounts& configured = {});

}  // namespace moldau
