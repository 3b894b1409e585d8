// FetchChecker: compares one consumer's fetches with what the broker's replicas held at the time. It uses only the requests, the
// responses and ReplicaTimelines, and remembers what the responses of a session have reported.
//
// A response may reflect any state from kNotificationDelay before its request was sent. If the broker and the link were healthy, that
// state is also no older than kResponseDelay when the response arrives.
//
//   missed record  a fetch does not keep waiting once min_bytes are readable; a partition with readable records returns some, unless
//                  a size limit applies and another partition did; in a session, such a partition is served in its turn
//   stale fetch    the offsets and the error that a response reports, or leaves standing in a session, are true of such a state;
//                  its records begin at the fetch offset and are readable; a fetch does not keep waiting when an error is due
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/error_code.h"
#include "sim/invariants/invariant_report.h"
#include "sim/invariants/replica_timelines.h"

namespace moldau::sim {

struct ObservedFetch {
  struct Position {
    std::optional<Uuid> topic_id = std::nullopt;  // if it is fetched by id
    int64_t offset = 0;
    int32_t leader_epoch = -1;
  };
  struct Batch {
    int64_t base = 0;
    int64_t end = 0;  // the offset after it
    int64_t bytes = 0;
  };
  struct Result {
    ErrorCode error = ErrorCode::kNone;
    int64_t log_start = -1;
    int64_t last_stable = -1;
    int64_t high_watermark = -1;
    std::vector<Batch> batches = {};  // whole ones
  };

  BrokerId broker{-1};
  std::map<PartitionName, Position> positions = {};  // of an incremental fetch: all of its session
  bool incremental = false;
  bool read_committed = false;
  bool from_followers = false;  // version 11 or later
  bool size_limited = false;    // max_bytes, a partition's limit or a quota may leave partitions out
  int32_t min_bytes = 1;
  Duration max_wait{};
  Instant sent{};
  bool lanes_ran = true;  // no lane of the broker stood still within kNotificationDelay before `sent`

  Instant received{};
  bool healthy = true;  // the broker and the link had no fault from kResponseDelay before `sent`
  std::map<PartitionName, Result> results = {};
};

class FetchChecker {
 public:
  // A task waits at most 1.3 ms for its lane, a pool task 100 ms and a packet 50 ms, and each does so once in 64 times.
  static constexpr Duration kNotificationDelay = std::chrono::milliseconds(20);
  static constexpr Duration kResponseDelay = std::chrono::seconds(1);

  FetchChecker(ReplicaTimelines& timelines, InvariantReport& report)
      : timelines_(timelines), report_(report) {}

  // When the response has arrived, unless it was throttled or refused as a whole.
  void check(const ObservedFetch& fetch);
  // The partition has left the session.
  void forget(const PartitionName& name) { session_.erase(name); }

 private:
  struct Reported {
    ObservedFetch::Result result;
    std::optional<size_t> turns_left;  // while a size limit leaves its records out
  };

  void check_partition(const ObservedFetch& fetch, const PartitionName& name, Instant from);
  void check_wait(const ObservedFetch& fetch);
  void violate(std::string_view invariant, const ObservedFetch& fetch, const std::string& text);

  ReplicaTimelines& timelines_;
  InvariantReport& report_;
  std::map<PartitionName, Reported> session_;
};

}  // namespace moldau::sim
