// StoragePort: the operator's requests about damage and scrubbing (protocol/reports.h).
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "io/lane.h"
#include "protocol/reports.h"

namespace moldau::ports {

// Where the replicas of a restored partition begin.
struct RestoredLog {
  TopicPartition id;
  Offset start, end;  // of the remote records
  std::vector<OffsetAndEpoch> epochs;
  std::vector<std::pair<ProducerId, Offset>> open_transactions;  // by first offset
  LeaderEpoch marker_epoch;                                      // of the markers that abort them
  WallMs marker_timestamp = 0;
};

struct StorageRequest {
  StorageAction action = StorageAction::kDescribe;
  BrokerId controller = kNoBroker;  // forward the request to this controller; kNoBroker: it is for this node
  std::string topic = {};           // empty: all
  PartitionId partition{-1};        // -1: all
  int64_t bytes_per_second = 0;     // for kScrub
  Offset first{0}, last{0};         // for kSkip, as the next
  bool force = false;
  std::vector<RestoredLog> restored_logs = {};  // for kRestore
};

class StoragePort {
 public:
  using Done = std::move_only_function<void(Result<std::string>)>;

  virtual ~StoragePort() = default;
  // From any lane; `done` runs on `from`, once, with the node's state after the action: a health::StorageReport as JSON.
  virtual void handle(io::Lane& from, StorageRequest request, Done done) = 0;
};

}  // namespace moldau::ports
