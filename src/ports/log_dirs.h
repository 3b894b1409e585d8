// LogDirsPort: the directories of log.dirs and the partitions in them.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "io/lane.h"

namespace moldau::ports {

struct LogDirPartition {
  std::string topic;
  PartitionId partition;
  int64_t size = 0;  // bytes of its segments
  int64_t offset_lag =
      0;  // how far its end is behind the high watermark; a future replica's, behind the log's end
  bool is_future = false;      // the replica is being moved here
  int64_t produced_bytes = 0;  // a counter
  int64_t trimmed_bytes = -1;  // what its planned trim would free; -1: it has none
};

using PlannedTrims = std::map<std::pair<std::string, PartitionId>, Offset>;  // the new log start offsets

struct LogDir {
  ErrorCode error = ErrorCode::kNone;  // KAFKA_STORAGE_ERROR: it has failed
  std::string path;                    // absolute
  std::vector<LogDirPartition> partitions;
  int64_t total_bytes = -1;   // of its volume; -1: unknown
  int64_t usable_bytes = -1;  // likewise
  Uuid directory_id;
};

struct ReplicaLogDir {
  std::string topic;
  PartitionId partition;
  std::string path;  // where the replica is to be
};

class LogDirsPort {
 public:
  virtual ~LogDirsPort() = default;
  // From any lane; `done` runs on `from`, once, with all directories in the order of log.dirs.
  virtual void describe(io::Lane& from, PlannedTrims trims,
                        std::function<void(std::vector<LogDir>)> done) = 0;
  // From any lane; `done` runs on `from`, once, with an error code for each replica, when their moves have begun (KIP-113).
  virtual void alter(io::Lane& from, std::vector<ReplicaLogDir> replicas,
                     std::function<void(std::vector<ErrorCode>)> done) = 0;
};

}  // namespace moldau::ports
