// Reports: what the console shows and Kafka's protocol does not have. They travel in tagged fields of existing requests;
// src/protocol/README.md lists them.
#pragma once
#include <cstdint>

namespace moldau {

// The values of the requests' field `report`.
enum class ReportKind : int8_t {
  kControllerStatus = 1,  // DescribeQuorum
  kPartitionHistory = 2,  // DescribeQuorum
  kHealth = 3,            // DescribeCluster, on a broker listener
  kTraffic = 4,           // likewise
  kMetadataBackup = 5,    // likewise; not JSON, but metadata/backup/node_backup.h
  kClients = 6,           // DescribeCluster, on a broker listener
  kTrafficHistory = 7,    // likewise
  kLagHistory = 8,        // likewise
  kVersion = 9,           // DescribeCluster, on any listener; plain text
  kMetrics = 10,          // likewise
  kLog = 11,              // likewise
  kConsoleLink = 12,      // likewise
  kLogins = 13,           // DescribeCluster, on a broker listener
};

// The values of DescribeCluster's field `storage.action`. Each is followed by the node's report about damage.
enum class StorageAction : int8_t {
  kDescribe = 1,
  kScrub = 2,
  kCancelScrub = 3,
  kSkip = 4,
  kDescribeTier = 5,  // as kDescribe, with the tiered partitions that the broker leads
  kDescribeHolds =
      6,  // the report has only what keeps the oldest segment of each partition that the broker leads
  kScrubRemote = 7,
  kRestore = 10,  // starts the logs in `restored_logs`; the report is empty
};

}  // namespace moldau
