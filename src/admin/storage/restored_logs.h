// Starts this broker's replicas of a topic that is being restored, at the end of their remote records.
//
// Invariants
//   only unopened   A log changes only while its topic is marked as restoring and its replica knows no leader.
//   equal replicas  The records of a log depend only on its RestoredLog, however often a request is repeated.
#pragma once
#include "metadata/cluster_image.h"
#include "ports/storage.h"
#include "replication/partition/partitions.h"

namespace moldau::admin {

// `done` runs on `home`, possibly at once. On success, all logs are durable.
void start_restored_logs(io::Lane& home, Partitions& partitions, const ClusterImage& image,
                         const std::vector<ports::RestoredLog>& logs, LogOwner::Done done);

}  // namespace moldau::admin
