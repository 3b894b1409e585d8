// StorageReport: what one node knows about damage in its logs, as it travels to commands and to other nodes. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "admin/health/tier_report.h"
#include "base/result.h"

namespace moldau::protocol {
struct DescribeClusterResponse;
}

namespace moldau::health {

// The values of ReportedDamage::state, in the order of ports::DamageState.
inline constexpr std::string_view kRepairing = "repairing", kWaitingForReplica = "waiting",
                                  kNoIntactCopy = "no_intact_copy";
// Likewise in StorageReport::remote_damage.
inline constexpr std::string_view kRemoteRecords = "remote", kRemoteIndexes = "remote_indexes";

struct ReportedDamage {
  std::string topic;
  int32_t partition = 0;
  int64_t first_offset = 0, last_offset = 0;
  std::string state;
  std::vector<int32_t> waiting_for;
  std::string file, cause;

  bool operator==(const ReportedDamage&) const = default;
  // The partition, the offsets, the state and what to do.
  std::string text(int32_t node) const;
};

struct ReportedLog {
  std::string path;
  int64_t bytes = 0;
  std::string reason;

  bool operator==(const ReportedLog&) const = default;
};

struct ReportedDegradation {
  int32_t broker = -1;
  std::string cause;
  int64_t age_ms = 0;
  bool operator==(const ReportedDegradation&) const = default;
};

struct ReportedDisk {
  std::string path;
  int64_t free_bytes = 0, reserve_bytes = 0;

  bool operator==(const ReportedDisk&) const = default;
};

struct ReportedHold {
  std::string topic;
  int32_t partition = 0;
  std::string hold;

  bool operator==(const ReportedHold&) const = default;
};

struct ReportedScrub {  // the latest that was requested
  int64_t id = 0;       // 0: none
  bool finished = false;
  int64_t logs = 0, total_logs = 0, bytes = 0, total_bytes = 0, damaged_segments = 0, failures = 0;
  std::string first_failure;

  bool operator==(const ReportedScrub&) const = default;
};

struct StorageReport {
  static constexpr size_t kMaxListed = 1000;  // in each list of damage or logs

  std::vector<ReportedDamage> damage;     // the worst first
  std::vector<ReportedLog> unknown_logs;  // the largest first
  int64_t damage_count = 0, unknown_log_count = 0;
  int64_t repaired = 0;      // ranges, since the node started
  int64_t scrubbed_ms = -1;  // when the latest background pass ended
  ReportedScrub scrub;
  std::vector<int32_t> controllers;  // voters that are no brokers; the node forwards requests to them
  std::vector<ReportedDisk> full_disks = {};
  std::vector<std::string> stuck_dead_letters = {};  // messages
  bool cleanup_paused = false;                       // on this broker
  TierReport tier = {};
  std::vector<std::string> stuck_replicas = {};  // messages
  std::vector<ReportedHold> holds = {};
  std::vector<ReportedDamage> remote_damage = {};   // `file` is the key of an object
  std::string stall = {};                           // a message, if a disk does not respond
  std::vector<ReportedDegradation> degraded = {};   // only from the active controller
  std::vector<int32_t> older_controllers = {};      // registered ones that run Apache Kafka
  std::vector<std::string> stalled_queues = {};     // messages
  std::vector<std::string> stalled_mirrors = {};    // messages
  std::vector<std::string> registry_problems = {};  // messages

  bool operator==(const StorageReport&) const = default;
  std::string to_json() const;
};

using StorageReports = std::map<int32_t, StorageReport>;  // by node

// UNSUPPORTED_VERSION: the node has ignored the request's field, as Apache Kafka and older releases do.
Result<StorageReport> read_storage_report(const protocol::DescribeClusterResponse& response);
// A node whose lanes wait for a disk can only return an error that says so. This makes a report of it.
Result<StorageReport> report_or_stall(Result<StorageReport> report);

}  // namespace moldau::health
