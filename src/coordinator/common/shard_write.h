// The values that the pure part of a coordinator exchanges with the coordinator runtime.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/error_code.h"
#include "base/time.h"

namespace moldau {

// The time of an operation: `now` is for deadlines, `wall_ms` goes into records.
struct Moment {
  Instant now;
  WallMs wall_ms = 0;
  int64_t unconfirmed_ms = 0;  // how far `wall_ms` is ahead of the other nodes' clocks
  WallMs expiry_ms() const { return wall_ms - unconfirmed_ms; }  // stored state expires by this time
};

// One record of a coordinator's topic. Without a value it is a tombstone.
struct CoordinatorRecord {
  std::string key;
  std::optional<std::string> value;
  std::optional<Bytes> value_bytes() const { return value ? std::optional(as_bytes(*value)) : std::nullopt; }
  bool operator==(const CoordinatorRecord&) const = default;
};

struct ShardWrite {
  std::vector<CoordinatorRecord> records;
  bool atomic = true;     // one batch; otherwise as many as max.message.bytes requires
  bool replay = false;    // the shard replays each batch once it is appended
  bool any_size = false;  // only segment.bytes limits the batch: for records that no client can split
};

// The code that a client gets when the records of its request could not be appended or committed.
constexpr ErrorCode storing_error(ErrorCode of_the_append) {
  switch (of_the_append) {
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kNotEnoughReplicas:
    case ErrorCode::kNotEnoughReplicasAfterAppend:
    case ErrorCode::kRequestTimedOut: return ErrorCode::kCoordinatorNotAvailable;
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kKafkaStorageError: return ErrorCode::kNotCoordinator;
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
    case ErrorCode::kInvalidFetchSize: return ErrorCode::kUnknownServerError;
    default: return of_the_append;
  }
}

}  // namespace moldau
